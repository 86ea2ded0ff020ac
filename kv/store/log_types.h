// The data that a log store keeps for each replica, and the changes of one group commit.
//
// These are plain values, shared by the disk and in-memory log stores and their callers. As in
// Raft, log indexes start at 1, so an empty log has the base `LogBase{0, 0}`.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/ids.h"

namespace skald::store {

/// The number of a store (dist, inbox or retain) in its data directory. The caller chooses it and
/// never changes it.
using StoreNumber = std::uint8_t;

/// Identifies one replica on this node. A key is never reused, because every new replica of a range
/// gets a new id.
struct ReplicaKey {
  StoreNumber store = 0;
  RangeId range;
  ReplicaId replica;

  auto operator<=>(const ReplicaKey&) const = default;
};

/// Raft's persistent state besides the log (Raft figure 2); `commit` only speeds up a restart.
struct HardState {
  std::uint64_t term = 0;
  ReplicaId vote;
  std::uint64_t commit = 0;

  bool operator==(const HardState&) const = default;
  void fields(auto& f) { f(term, vote, commit); }
};

struct LogEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint8_t kind = 0;  // a raft::EntryKind; the store does not interpret it
  std::string data;

  bool operator==(const LogEntry&) const = default;
  void fields(auto& f) {
    f.fixed(kind);
    f(term);
    f.rest(data);
  }
};

/// The beginning of a log: entries up to and including `index` are in the data store or a snapshot.
struct LogBase {
  std::uint64_t index = 0;
  std::uint64_t term = 0;

  bool operator==(const LogBase&) const = default;
  void fields(auto& f) { f(index, term); }
};

/// A replica in the log store. It has entries base.index + 1 .. last_index.
struct ReplicaLog {
  HardState hard_state;
  LogBase base;
  std::uint64_t last_index = 0;
  // The caller's own record, which the store does not interpret. It holds a mark of
  // kv/range/tombstone.h, and is empty until written.
  std::string meta;

  bool operator==(const ReplicaLog&) const = default;
};

/// Changes to one replica, carried out in the order of the fields.
struct ReplicaWrite {
  ReplicaKey who;
  /// Set when a snapshot was installed. All entries are deleted, and this becomes the log's base.
  std::optional<LogBase> restart_at;
  /// Contiguous entries; the first index is in base.index + 1 .. last_index + 1. They replace
  /// everything in the log from the first one's index on (Raft 5.3): the conflicting suffix and the
  /// new entries are one atomic change.
  std::vector<LogEntry> entries;
  /// Deletes entries up to and including this index. Requires: base.index <= index <= last_index,
  /// and the data store has *flushed* their effects.
  std::optional<LogBase> truncate_to;
  std::optional<HardState> hard_state;
  std::optional<std::string> meta;
  /// Deletes the replica and its log; other fields must be empty. A tombstone needs a separate
  /// RecordWrite.
  bool remove = false;
};

/// Writes a small per-store record that is not part of any Raft log, such as the tombstone of a
/// replica.
struct RecordWrite {
  StoreNumber store = 0;
  std::string key;
  std::optional<std::string> value;  // absent: delete the record
};

/// One group commit: the writes of many replicas, which become durable atomically. It may contain
/// at most one ReplicaWrite per replica.
struct WriteSet {
  std::vector<ReplicaWrite> replicas;
  std::vector<RecordWrite> records;

  bool empty() const { return replicas.empty() && records.empty(); }
};

struct StoreRecord {
  StoreNumber store = 0;
  std::string key;
  std::string value;

  bool operator==(const StoreRecord&) const = default;
};

/// Everything in a log store except the entries, in order of keys.
struct LogContents {
  std::vector<std::pair<ReplicaKey, ReplicaLog>> replicas;
  std::vector<StoreRecord> records;

  bool operator==(const LogContents&) const = default;
};

/// The state of `log` after `write`. Asserts every "Requires" above. Callers handle `write.remove`.
ReplicaLog log_after(ReplicaLog log, const ReplicaWrite& write);

}  // namespace skald::store
