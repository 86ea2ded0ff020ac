// Runs node::StartClock: sets node time at a start, notices when the wall clock is set, and keeps
// the difference in the data directory. Only the main thread uses it.
#pragma once

#include "actors/process/clock.h"
#include "kv/store/data_directory.h"
#include "mqtt/node/start_clock.h"

namespace skald::actors {

class ClockWatch {
 public:
  explicit ClockWatch(Clock& clock) : clock_(clock) {}

  /// Applies the stored difference, before any store or network runs. Fails if it cannot be read.
  /// `directory` must outlive this object; it is null if the node keeps all data in memory.
  Status begin(store::DataDirectory* directory, node::StartClock::Start start);
  /// See StartClock::look(). Returns true if node time is settled, and a new hello is due.
  bool look(bool have_stores_started);
  node::StartClock& core() { return core_; }

 private:
  Clock& clock_;
  store::DataDirectory* directory_ = nullptr;
  node::StartClock core_;
};

}  // namespace skald::actors
