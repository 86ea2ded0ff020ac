// The stable part of a log, as the Raft core sees it. Owned by the shell, read by the core.
//
// Outside tests, it is implemented by MemoryLog and range::ReplicaLog. The core reads only durable
// entries. These either existed at startup, or were reported by Raft::written().
//
// Calls must not block, so terms and bounds are kept in memory. A request for entries that are only
// on disk returns kPending. The shell then fetches them and calls Raft::take_ready(), which repeats
// the request. The Raft constructor cannot wait like this: it needs all entries after the applied
// index at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kv/raft/types.h"

namespace skald::raft {

struct Fetch {
  enum class Status : std::uint8_t { kOk, kPending, kCompacted };

  Status status = Status::kOk;
  /// If `status` is kOk, this holds a non-empty prefix of the requested entries.
  std::vector<Entry> entries;
};

class LogView {
 public:
  virtual ~LogView() = default;

  /// The first index that can be read. The term at first_index() - 1 is known too.
  virtual Index first_index() const = 0;
  /// The last stable index; first_index() - 1 if there is no entry.
  virtual Index last_index() const = 0;
  /// The term of an entry; nullopt outside [first_index() - 1, last_index()].
  virtual std::optional<Term> term(Index index) const = 0;
  /// A prefix of the entries [low, high) that totals at most `bytes_max`, but has at least one
  /// entry. Requires: low < high <= last_index() + 1.
  virtual Fetch entries(Index low, Index high, std::size_t bytes_max) const = 0;
};

}  // namespace skald::raft
