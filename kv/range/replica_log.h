// The durable log of a replica, as its Raft sees it: the newer entries in memory, and before them
// those that a leader holds for followers that are far behind. Of these only the terms are in
// memory; the entries are fetched from the disk, one run at a time.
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
  /// Entries up to `index` leave the memory, and are held from now on.
  void move_to_disk(raft::Index index);
  /// Held entries go: at least those that are not needed after `index`, and all if more than
  /// `bytes_max` would stay. True: first_index() has changed.
  bool cut(raft::Index index, std::uint64_t bytes_max);
  std::uint64_t held_bytes() const { return held_bytes_; }

  /// The held entry from which on Raft waits for a run. None while a fetch is under way.
  std::optional<raft::Index> take_wanted();
  /// The answer to that; empty if it could not be read.
  void fetched(std::vector<raft::Entry> entries);

 private:
  /// Entries of one term, up to and including `index`.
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
