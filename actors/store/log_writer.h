// The disk thread, which writes the Raft log of a data directory. It combines the writes of all
// ranges of all stores into group commits.
//
// Store actors submit changes that must be synced. The thread merges all pending changes into one
// WriteSet and one synced write, and sends LogSynced to each submitter. More changes collect during
// the sync, so the busier the node, the more acks share a sync.
//
// After a failed write (full or broken disk), the log is unusable until it is reopened. The thread
// reopens it and retries the write once a second, which is safe because writes are idempotent.
// Meanwhile nothing is acked, and once enough proposals are pending, new ones are refused.
//
// A failure during idle-time cleanup also makes the log unusable, until the next write or read()
// reopens it. read() reopens the log itself, because another write may never come.
//
// The queue of pending writes has no limit of its own. It stays bounded because each range limits
// its uncommitted bytes (raft/options.h).
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "actors/process/background.h"
#include "actors/state/log_stats.h"
#include "kv/host/disk_room.h"
#include "kv/range/read_stores.h"
#include "kv/store/log_store.h"

namespace skald::actors {

class LogWriter {
 public:
  LogWriter(
      std::unique_ptr<store::LogStore> log, LogStats& stats,
      std::function<host::DiskRoom()> disk_room = [] { return host::DiskRoom{}; });
  ~LogWriter() { stop(); }
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  void start();
  /// Finishes the pending writes, unless the disk refuses them, and ends the thread.
  void stop();

  /// Sends LogSynced{commit} to `who` once `set` is synced, in order of submission. A lazy
  /// write starts no sync for timing::kLazyWriteMs. Thread-safe.
  void submit(store::WriteSet set, std::uint64_t commit, caf::actor who, bool is_lazy = false);
  /// Sends `who` a LogRead with the store's log, including all writes submitted so far.
  /// Thread-safe.
  void read(store::StoreNumber number, range::AppliedIndexes applied, caf::actor who);
  /// Sends `who` a LogRead with the log entries that `fetch` selects. Thread-safe.
  void fetch(const range::LogFetch& fetch, caf::actor who);

  /// Does a piece of host::Ready::rewrite_log, and sends `who` a LogRewritten. Thread-safe.
  void rewrite(caf::actor who);
  store::LogStore& log() { return *log_; }
  /// True while the disk refuses writes.
  bool failing() const { return failing_; }

 private:
  struct Job {
    store::WriteSet set;
    std::uint64_t commit = 0;
    caf::actor who;
    std::function<void()> read{};  // if set, the job is a read instead of a write
  };

  using Time = std::chrono::steady_clock::time_point;

  void add(Job job, Time due);
  void run();
  Status append(const store::WriteSet& set);
  void measure();
  bool write_until_done(const store::WriteSet& set);
  void wait_for_backlog(std::size_t bytes);
  bool wait_for_compaction();
  void read_in_turn(std::function<void()> read);
  Result<range::HostStart> contents(store::StoreNumber number,
                                    const range::AppliedIndexes& applied);
  void finish(const std::deque<Job>& done);
  void idle();
  void maybe_compact(bool is_idle);
  bool compact(std::function<void(const Status&)> then);

  const std::unique_ptr<store::LogStore> log_;
  LogStats& stats_;
  const std::function<host::DiskRoom()> disk_room_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Job> waiting_;  // guarded by mutex_
  Time due_ = Time::max();   // when the jobs of waiting_ must begin; guarded by mutex_
  bool stopping_ = false;    // guarded by mutex_
  bool compacting_ = false;  // a background compaction is running; guarded by mutex_
  std::atomic<bool> failing_{false};
  // True if nothing was written since the last LogStore::note_idle(). Only the disk thread uses
  // this member and the following ones.
  bool noted_ = true;
  std::uint64_t compacted_bytes_ = 0;  // the total bytes written before the last compaction
  std::uint64_t truncated_bytes_ = 0;  // see LogStore::Size
  std::uint64_t live_bytes_ = 0;       // the rest of its tables
  std::uint64_t seen_deletes_ = 0;
  std::uint64_t compacted_deletes_ = UINT64_MAX;  // a previous run may have deleted entries
  std::chrono::steady_clock::time_point measured_at_{};
  Background compactor_;  // not shared with the stores, whose compactions can take minutes
  std::thread thread_;
};

}  // namespace skald::actors
