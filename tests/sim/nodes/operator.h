// Simulates the operators and the service manager. It restarts nodes that have died, and changes
// the cluster's members as docs/guides/replace-nodes.md describes.
//
// The Operator's methods block, and run the scheduler meanwhile. A call that times out records a
// violation, and all later calls return at once. Every stop and start of a node is recorded in the
// clients' history.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/engine/outcome.h"
#include "tests/sim/nodes/mqtt_scripts.h"

namespace skald::sim {

class Operator {
 public:
  /// The referenced objects must outlive the operator.
  Operator(MqttCluster& cluster, MqttStage& stage, Scheduler& scheduler, Random random)
      : cluster_(cluster), stage_(stage), scheduler_(scheduler), random_(random) {}

  /// Starts the node, and from now on restarts it whenever its process ends.
  void start(MqttNode& node);
  /// Crashes the node. It restarts within a second.
  void crash(MqttNode& node);
  /// kill() crashes the node, and stop() shuts it down in an orderly way. In both cases it stays
  /// down until start() is called.
  void kill(MqttNode& node);
  void stop(MqttNode& node);
  /// add() starts a blank node at a new address. replace() retires `lost` for good, and starts a
  /// blank node in its place, at the same address if `same_address` is set.
  MqttNode& add(config::NodeRole role = config::NodeRole::core);
  /// Sets `voter_count` of the inbox store by a command.
  void set_voters(std::uint32_t count);
  /// Waits for balance, two inbox ranges for each node, and counts of replicas that differ by one
  /// at most within each zone.
  void await_even(Micros timeout = 180 * kSecond);
  MqttNode& replace(MqttNode& lost, bool same_address);

  /// Orders scrubs until no member has a rotten disk, and all are ready.
  void await_healing();

  /// remove() and drain() retry their request until a serving node accepts it.
  void remove(const MqttNode& node);
  void drain(const MqttNode& node, std::optional<std::uint64_t> rate);

  /// Restarts the node with the release that supports this level.
  void install(MqttNode& node, std::uint32_t level);
  /// Raises the cluster's format level, retrying until a node accepts. Nodes added later run a
  /// release that supports this level.
  void raise_level(std::uint32_t level);
  /// Waits until every replica on every member has this level.
  void await_level(std::uint32_t level);
  std::uint32_t level() const { return level_; }

  void pass(Micros time);
  /// Waits until `why_not`, which describes the unmet condition, returns an empty string.
  void await(const std::string& checker, const std::function<std::string()>& why_not,
             Micros timeout = 60 * kSecond);
  void await_ready(const MqttNode& node);
  /// Waits until all nodes are ready and the ranges are balanced. Each range must have enough
  /// voters, all on current members and spread over the zones. No outdated replica may remain on a
  /// member.
  void await_balance(Micros timeout = 90 * kSecond);
  void fail(Violation violation);

  const Violation& violation() const { return violation_; }
  /// The current members of the cluster, which are all nodes that are not retired.
  std::vector<MqttNode*> members() const;
  MqttNode& any_member() { return *members()[random_.below(members().size())]; }
  std::uint64_t starts() const { return starts_; }

 private:
  void log(const std::string& what, const MqttNode& node);
  void restart(MqttNode& node);
  void rebuild(MqttNode& damaged, MqttNode& blank);
  void await_service(MqttNode& node);
  void ask(const MqttNode& about, const MqttNode::Command& command);
  std::string imbalance() const;

  MqttCluster& cluster_;
  MqttStage& stage_;
  Scheduler& scheduler_;
  Random random_;
  std::set<NodeId> kept_down_;
  Violation violation_;
  std::uint64_t starts_ = 0;
  std::uint32_t inbox_voters_ = cluster_.voter_count();
  std::uint32_t level_ = kLevelNow;
};

}  // namespace skald::sim
