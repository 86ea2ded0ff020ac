// Checks for stale reads. Once a command has been acknowledged, every replica that holds a serve
// lease must show its effect. A lease counts as valid by the replica's own clock. The check covers
// every range and store in which the key can be looked up.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/stores/store_node.h"

namespace skald::sim {

class ServeChecks {
 public:
  using Nodes = std::map<Machine, std::unique_ptr<StoreNode>>;

  explicit ServeChecks(const Nodes& nodes) : nodes_(nodes) {}

  /// Call this when a command is applied for the first time on any replica.
  void on_command(std::uint64_t client, std::uint64_t op, const std::string& key);
  /// Call this when the command's reply arrives. Returns the violation, or an empty string.
  std::string on_acked(std::uint64_t client, std::uint64_t op);
  /// Checks the node's replicas for stale data. Returns the violation, or an empty string. Call it
  /// when the store has made new state visible, or its lease was extended.
  std::string look_at(const StoreNode& node);
  std::uint64_t looks() const { return looks_; }

 private:
  struct Command {
    std::string key;
    std::uint64_t order = 0;
  };

  static bool serves(const StoreNode& node, RangeId range);
  bool lacks(const StoreNode::Published& published, const std::string& key, std::uint64_t order);

  const Nodes& nodes_;
  /// The applied commands, keyed by the value that each writes ("client op").
  std::map<std::string, Command> commands_;
  /// For each key, the position in apply order of the newest acknowledged command.
  std::map<std::string, std::uint64_t> answered_;
  std::uint64_t next_order_ = 1;
  std::uint64_t looks_ = 0;  ///< how often a replica with a valid lease was checked
};

}  // namespace skald::sim
