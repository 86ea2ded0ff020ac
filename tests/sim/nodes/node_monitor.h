// Runs the list of problems and the journal of a simulated node, as actors/monitor/ does.
//
// Each start of the node creates a new Monitor.
#pragma once

#include <map>

#include "mqtt/journal/buffer.h"
#include "mqtt/problems/watch.h"
#include "mqtt/stores/store_symptoms.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class MqttNode::Monitor {
 public:
  explicit Monitor(MqttNode& node)
      : node_(node), watch_(node.id_, node.address, node.machine_ms()), journal_(node.address) {}

  /// Call it once a second.
  void tick();
  problem::Watch& watch() { return watch_; }

 private:
  void ask_parts();
  void write_journal();

  MqttNode& node_;
  problem::Watch watch_;
  journal::Buffer journal_;
  LivenessEpoch writer_;  // of the loop that got the last batch
  std::map<StoreKind, stores::StoreSymptoms> stores_;
  std::map<std::string, std::uint64_t> clients_;  // by tenant, as reported since the last tick
};

}  // namespace skald::sim
