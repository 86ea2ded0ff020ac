// Stores the Raft logs of all ranges on a node in one database. Their writes are batched into group
// commits, each of which needs only one sync.
//
// The disk thread owns it. It collects the ready work of many ranges into one WriteSet and appends
// it. Only then may anything that depends on this work be sent or acked. Calls block.
//
// Invariants: a WriteSet is written atomically. After a call has failed, all later calls return the
// same error until `reopen`. The failed WriteSet may or may not be on disk; call `recover` to find
// out.
//
// Threads:
// * Only one thread at a time may call `append`, `collect_garbage` and `note_idle`.
// * Any thread may call `entries`, `compact`, `status`, `soundness` and `counters`.
// * `reopen` and the destructor must not overlap with any other call.
#pragma once

#include "config/base/result.h"
#include "kv/store/log_types.h"

namespace skald::store {

struct LogCounters {
  std::uint64_t commits = 0;  // group commits written and synced
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;            // approximate total size of those commits
  std::uint64_t garbage_entries = 0;  // truncated but not yet deleted
  // Entries deleted since the store was opened. Only compact() frees their disk space.
  std::uint64_t deleted_entries = 0;
};

class LogStore {
 public:
  virtual ~LogStore() = default;

  /// Writes the set as one group commit, which is durable when this returns ok. An empty set does
  /// nothing.
  virtual Status append(const WriteSet& set) = 0;

  /// Returns everything except the entries. Call it at the start and after `reopen`.
  virtual Result<LogContents> recover() = 0;

  /// Returns the first entries of [from, to) that fit into about `max_bytes`, but at least one.
  /// Requires: base.index < from < to <= last_index + 1. Returns fewer entries, possibly none, if a
  /// concurrent append replaces them.
  virtual Result<std::vector<LogEntry>> entries(const ReplicaKey& who, std::uint64_t from,
                                                std::uint64_t to, std::uint64_t max_bytes) = 0;

  /// Deletes up to about `max_entries` truncated entries. Each append also deletes some.
  virtual Status collect_garbage(std::uint64_t max_entries) = 0;
  /// Frees the disk space of deleted entries. May block for a long time; appends continue
  /// meanwhile.
  virtual Status compact() = 0;

  /// Call this after a moment without appends. It syncs the last commit's number (last_synced.h).
  virtual Status note_idle() = 0;

  /// Ok, or the failure that has made the store unusable until reopen().
  virtual Status status() const = 0;
  /// The first damage that any call has met.
  virtual Status soundness() const { return {}; }
  /// Closes, reopens and recovers the database. If that fails, the store stays unusable and reports
  /// the new error.
  virtual Status reopen() = 0;

  virtual LogCounters counters() const = 0;

  /// The store's approximate size in memory and on disk. Only the thread that appends may ask for
  /// it.
  struct Size {
    std::uint64_t memory_bytes = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t truncated_bytes = 0;  ///< the part of disk_bytes that no log needs
  };
  virtual Size size() = 0;
};

}  // namespace skald::store
