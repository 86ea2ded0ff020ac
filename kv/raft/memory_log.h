// A LogView in memory, with the write operations of a log engine. Used by range::ReplicaLog and by
// tests.
#pragma once

#include <vector>

#include "kv/raft/log_view.h"

namespace skald::raft {

class MemoryLog final : public LogView {
 public:
  /// Creates an empty log. It begins at index 1, or after the entry with the given `index` and
  /// `term`.
  MemoryLog() : MemoryLog(0, 0) {}
  MemoryLog(Index index, Term term) : base_index_(index), base_term_(term) {}

  Index first_index() const override { return base_index_ + 1; }
  Index last_index() const override { return base_index_ + entries_.size(); }
  std::optional<Term> term(Index index) const override;
  Fetch entries(Index low, Index high, std::size_t bytes_max) const override;
  /// Requires: first_index() <= index <= last_index().
  const Entry& at(Index index) const { return entries_.at(index - first_index()); }

  /// Appends the entries, replacing any existing entries at or after the first new index.
  /// Requires: the first new index is in [first_index(), last_index() + 1].
  void append(const std::vector<Entry>& entries);
  /// Forgets everything: the log begins after a snapshot.
  void reset(Index index, Term term);
  /// Forgets entries up to and including `index`. Requires: index <= last_index().
  void compact(Index index);

 private:
  Index base_index_;
  Term base_term_;
  std::vector<Entry> entries_;  ///< entries_[i] has index base_index_ + 1 + i
};

}  // namespace skald::raft
