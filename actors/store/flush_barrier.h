// Passes a store's log writes to the disk thread, and holds them back while the store's data is
// being flushed.
//
// Some writes require such a flush first (HostReady::flush): those for a snapshot, or for creating
// or destroying a replica. A flush can take seconds, so it runs on its own thread, and later writes
// queue behind it in order. To the ranges this looks like a slow sync; their ticks, leases and
// liveness epochs continue.
//
// Owned by the store actor and called on its thread. The limits of LogWriter apply here, too.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>

#include "actors/process/background.h"
#include "actors/store/log_writer.h"
#include "kv/store/data_store.h"

namespace skald::actors {

class FlushBarrier {
 public:
  /// `data` and `log` must outlive this object.
  FlushBarrier(store::DataStore& data, LogWriter& log) : data_(data), log_(log) {}

  /// Flushes the data store without holding back writes, and calls `done` on the flushing thread.
  /// That thread runs no compactions, because the log grows for as long as a flush waits.
  void flush(std::function<void(Status)> done);
  /// Holds back later writes until the current contents of the data store are flushed.
  void flush_first();
  /// Passes the write to LogWriter::submit() once any earlier flush has finished. After a flush has
  /// failed, `set` is dropped, as it would be in a crash.
  void submit(store::WriteSet set, std::uint64_t commit, caf::actor who, bool is_lazy = false);
  /// Returns an Error if a flush has failed.
  Status status() const;
  /// True while the barrier holds back writes.
  bool is_busy() const;
  /// Waits for a running flush, drops the held writes, and clears any failure.
  void reset();

 private:
  store::DataStore& data_;
  LogWriter& log_;
  mutable std::mutex mutex_;
  std::size_t tasks_ = 0;  // tasks on thread_ that a new write must follow; guarded by mutex_
  Status status_;          // guarded by mutex_
  // Created by the first flush. Declared last, because it uses the other members.
  std::optional<Background> thread_;
};

}  // namespace skald::actors
