// Runs the statistics, the list of problems and the journal of a simulated node, as actors/monitor/
// does.
//
// Each start of the node creates a new Monitor.
#pragma once

#include <map>
#include <optional>

#include "mqtt/node/stores/store_symptoms.h"
#include "mqtt/operations/admin/node_readings.h"
#include "mqtt/operations/admin/statistics.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/state/journal/buffer.h"
#include "tests/sim/nodes/node_view.h"

namespace skald::sim {

class MqttNode::Monitor {
 public:
  explicit Monitor(MqttNode& node);

  /// Call it when the loops have ended.
  void begin_anew();
  /// Call it once a second.
  void tick();
  problem::Watch& watch() { return watch_; }
  journal::Buffer& journal() { return journal_; }
  const admin::Statistics& statistics() const { return *statistics_; }

 private:
  void look();
  /// Takes a LoopReport or a StoreReport on the control loop.
  void take(auto report);

  MqttNode& node_;
  View& view_;
  problem::Watch watch_;
  journal::Buffer journal_;
  admin::NodeReadings readings_;
  std::optional<admin::Statistics> statistics_;
  std::map<StoreKind, stores::StoreSymptoms> stores_;
  mqtt::DropsByTenant drops_;  // of the stores
};

}  // namespace skald::sim
