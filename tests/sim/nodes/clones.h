// Clones of all nodes of a cluster, as for a rehearsal: they have copies of the disks, and a
// network of their own.
//
// A clone that gets the original seeds exchanges hellos with the originals, and nothing more. So a
// clone that they accept is not simulated further; see is_accepted().
#pragma once

#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class Clones {
 public:
  /// Copies the disks now, and starts the clones. It must live while the scheduler runs.
  Clones(MqttCluster& originals, Scheduler& scheduler);

  MqttNode& of(const MqttNode& original) { return cluster_->node(original.id()); }
  /// Cuts the power of all clones.
  void stop();
  /// Starts the clone of `original`, which from now on dials the originals. Requires: it is down.
  void stray(const MqttNode& original);
  /// True if an original and a clone have accepted each other.
  bool is_accepted() const { return is_accepted_; }
  /// True if each original that runs has seen `original` with a higher counter than its clone has.
  bool is_passed(const MqttNode& original);

 private:
  void dial(Machine clone);

  MqttCluster& originals_;
  Scheduler& scheduler_;
  const std::unique_ptr<MqttCluster> cluster_;
  bool is_accepted_ = false;
};

}  // namespace skald::sim
