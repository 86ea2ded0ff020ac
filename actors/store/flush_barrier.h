// The way from a store to the disk thread. Some writes to the log may only follow a flush of the
// data (HostReady::flush: a snapshot, a replica that is made or destroyed). A flush can take
// seconds, so it runs on a thread of its own, and later writes wait behind it in order. To the
// ranges that is a slow sync; their ticks, leases and liveness epochs go on.
//
// Owned by the store actor and called on its thread. Bounds: as those of LogWriter.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <mutex>
#include <optional>

#include "actors/store/background.h"
#include "actors/store/log_writer.h"
#include "kv/store/data_store.h"

namespace skald::actors {

class FlushBarrier {
 public:
  /// Both outlive it.
  FlushBarrier(store::DataStore& data, LogWriter& log) : data_(data), log_(log) {}

  /// Holds back later writes until all that the data has now is flushed.
  void flush_first();
  /// See LogWriter::submit(). After a flush has failed, `set` is dropped, as by a crash.
  void submit(store::WriteSet set, std::uint64_t commit, caf::actor who);
  /// An Error: a flush has failed.
  Status status() const;
  /// True while it uses the data or holds writes.
  bool is_busy() const;
  /// Waits for a flush that runs; drops the writes that are still held, and a failure.
  void reset();

 private:
  store::DataStore& data_;
  LogWriter& log_;
  mutable std::mutex mutex_;
  std::size_t tasks_ = 0;             // of thread_; guarded by mutex_
  Status status_;                     // guarded by mutex_
  std::optional<Background> thread_;  // from the first flush on; last: it uses the rest
};

}  // namespace skald::actors
