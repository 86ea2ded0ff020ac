// The basic types of Raft: terms, indexes, entries, hard state, snapshot meta.
//
// Plain values. Index 0 is the place before the first entry, term 0 the time before the first
// election, replica 0 means none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "config/base/ids.h"
#include "kv/raft/config.h"

namespace skald::raft {

using Term = std::uint64_t;
using Index = std::uint64_t;

/// Immutable bytes that the log, messages and the state machine share. A null pointer stands for an
/// empty payload.
using Payload = std::shared_ptr<const std::string>;

inline Payload make_payload(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

enum class EntryKind : std::uint8_t {
  /// An entry without effect. A new leader appends one to commit the entries of earlier terms (Raft
  /// 5.4.2, 6.4). Raft::propose_noop() also appends one.
  kNoop = 0,
  kCommand = 1,  ///< bytes for the state machine
  kConfig = 2,   ///< an encoded ConfigEntry (config.h); takes effect when it is appended
};

/// The overhead per entry that every byte limit adds to the payload size.
inline constexpr std::size_t kEntryOverheadBytes = 32;

struct Entry {
  Term term = 0;
  Index index = 0;
  EntryKind kind = EntryKind::kNoop;
  Payload data;

  std::size_t bytes() const { return kEntryOverheadBytes + (data ? data->size() : 0); }
};

/// State besides the log that must survive a restart. `commit` is a hint and may be lost.
struct HardState {
  Term term = 0;
  ReplicaId vote;
  Index commit = 0;

  bool operator==(const HardState&) const = default;
};

/// The last log entry that a snapshot covers, and the configuration in force at that entry.
struct SnapshotMeta {
  Index index = 0;
  Term term = 0;
  Config config;

  bool operator==(const SnapshotMeta&) const = default;
};

}  // namespace skald::raft
