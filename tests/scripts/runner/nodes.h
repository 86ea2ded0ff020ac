// The simulated nodes of one case, and the commands of a script that start, stop and disturb them.
//
// Each node reads NAME.toml in the working directory, or else skald.toml. All functions throw
// ScriptError for a wrong command.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tests/scripts/runner/words.h"
#include "tests/sim/nodes/clones.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::script {

class Nodes {
 public:
  /// The seed decides all delays.
  explicit Nodes(std::uint64_t seed) : seed_(seed) {}

  /// Runs `start`, `kill` or another command about nodes, and returns its output. Unless it
  /// `waits`, it returns before the node serves or has stopped.
  Lines run(const std::string& command, Words& words, bool waits);
  static bool knows(std::string_view command);

  /// An empty name means the first node that is up.
  sim::MqttNode& named(const std::string& name);
  sim::Scheduler& scheduler() { return scheduler_; }
  void pass(sim::Micros time);

 private:
  Lines found(Words& words, bool waits);
  Lines start(const std::vector<sim::MqttNode*>& nodes, bool waits);
  void prepare(sim::MqttNode& node);
  void stop(const std::vector<sim::MqttNode*>& nodes, bool waits);
  void snapshot(Words& words);
  void roll_back(Words& words);
  void clone(Words& words);
  void cut(Words& words);
  sim::MqttCluster& cluster();
  /// The named nodes, or else all that are up, all that are down, or all.
  std::vector<sim::MqttNode*> take_nodes(Words& words, std::optional<bool> are_up);

  struct Snapshot {
    sim::MqttNode* of = nullptr;
    std::function<void()> put_back;
  };

  const std::uint64_t seed_;
  sim::Scheduler scheduler_;
  sim::Trace trace_{scheduler_, false};
  tenant::Amount capacity_;
  std::uint64_t reads_ = 0;  // of files
  std::optional<sim::MqttCluster> cluster_;
  std::optional<sim::Clones> clones_;
  std::map<std::pair<std::string, std::string>, Snapshot> snapshots_;  // by name and node
};

}  // namespace skald::script
