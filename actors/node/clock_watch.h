// Notices when the wall clock is set, and keeps the difference in the data directory. The rules are
// in mqtt/node/clock_difference.h. Only the main thread uses it.
#pragma once

#include "actors/process/clock.h"
#include "kv/store/data_directory.h"
#include "mqtt/node/clock_difference.h"

namespace skald::actors {

class ClockWatch {
 public:
  explicit ClockWatch(Clock& clock) : clock_(clock) {}

  /// Applies the stored difference, before any store or network runs. Fails if it cannot be read.
  /// `directory` must outlive this object.
  Status begin(store::DataDirectory& directory);
  /// Call this several times a second. A write that fails is logged, and tried again.
  void look();

 private:
  Clock& clock_;
  store::DataDirectory* directory_ = nullptr;  // null: the node keeps all data in memory
  node::ClockDifference difference_;
  bool has_failed_ = false;
};

}  // namespace skald::actors
