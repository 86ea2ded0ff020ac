// The durable log of a replica, as its Raft sees it. Newer entries are in memory. Older entries,
// which are *held* for followers that are far behind, have only their terms in memory, and are
// fetched from disk on demand.
//
// A pure value, owned by a Range.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "kv/raft/memory_log.h"

namespace skald::range {

class ReplicaLog final : public raft::LogView {
 public:
  explicit ReplicaLog(raft::MemoryLog memory) : memory_(std::move(memory)) { forget_held(); }

  raft::Index first_index() const override { return base_.index + 1; }
  raft::Index last_index() const override { return memory_.last_index(); }
  std::optional<raft::Term> term(raft::Index index) const override;
  raft::Fetch entries(raft::Index low, raft::Index high, std::size_t bytes_max) const override;

  const raft::MemoryLog& memory() const { return memory_; }
  void append(const std::vector<raft::Entry>& entries) { memory_.append(entries); }
  void reset(raft::Index index, raft::Term term);
  /// Drops the entries up to `index` from memory. They are held on disk from now on.
  void move_to_disk(raft::Index index);
  /// Truncates the disk-only entries up to `index`, in whole Runs. If more than `bytes_max` would
  /// remain, drops all of them. Returns true if first_index() has changed.
  bool cut(raft::Index index, std::uint64_t bytes_max);
  std::uint64_t held_bytes() const { return held_bytes_; }

  /// Returns the index from which Raft needs entries read back from disk. Returns nothing if Raft
  /// needs none, or a read is already in flight.
  std::optional<raft::Index> take_wanted();
  /// Delivers the entries that take_wanted() asked for; empty if they could not be read.
  void fetched(std::vector<raft::Entry> entries);

 private:
  /// Consecutive disk-only entries that have the same term. `index` is that of the last one.
  struct Run {
    raft::Index index = 0;
    raft::Term term = 0;
    std::uint64_t bytes = 0;
  };

  void forget_held();

  raft::MemoryLog memory_;
  Run base_;
  std::deque<Run> held_;
  std::uint64_t held_bytes_ = 0;
  raft::MemoryLog fetched_;
  mutable raft::Index wanted_ = 0;
  bool is_fetching_ = false;
};

}  // namespace skald::range
