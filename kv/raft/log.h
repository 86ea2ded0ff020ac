// The replicated log as the core sees it: the stable part behind LogView, and the tail that may not
// be durable yet.
//
// Owned by one Raft. Invariants:
// * commit <= last_index().
// * The entries of the tail are contiguous and start right after stable().
// * The entries already handed to the disk are a prefix of the tail.
// On a leader, Options::uncommitted_bytes_max bounds the tail. On a follower, the leader's limit on
// unacked Appends does, because entries are acked only when durable.
//
// Entries may be truncated and replaced while their write is still in flight. When that write
// finishes, it must not mark the replacements as durable, even if they are identical (the append
// ABA race). So truncation lowers the recorded last index of every write in flight.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "kv/raft/log_view.h"

namespace skald::raft {

class Log {
 public:
  explicit Log(const LogView& view) : view_(view), offset_(view.last_index() + 1) {
    handed_out_ = offset_;
  }

  Index first_index() const;
  Index last_index() const { return offset_ + tail_.size() - 1; }
  Term last_term() const { return *term(last_index()); }
  /// The term of an entry; nullopt outside [first_index() - 1, last_index()].
  std::optional<Term> term(Index index) const;
  bool matches(Index index, Term at) const { return term(index) == at; }
  /// True if a log that ends at this index and term is at least as up to date as ours (Raft 5.4.1).
  bool up_to_date(Index last_index, Term last_term) const;
  /// Returns the last index <= `index` whose term is <= `at`.
  /// The result is at least first_index() - 1.
  Index last_not_after(Index index, Term at) const;
  /// Returns a prefix of the entries [low, high), limited by `bytes_max` as in LogView::entries().
  /// Requires: low < high <= last_index() + 1.
  Fetch entries(Index low, Index high, std::size_t bytes_max) const;

  /// The last entry known to be durable here; 0 while a snapshot waits to be installed.
  Index stable() const;

  /// Appends the entries. Existing entries at or after the first new index are removed first.
  void append(std::span<const Entry> entries);
  /// Discards all entries. The log then begins right after the snapshot.
  void restore(const SnapshotMeta& meta);
  bool installing() const { return snapshot_.has_value(); }

  /// True if there is something for the next Write.
  bool has_unwritten() const { return handed_out_ <= last_index() || snapshot_unwritten_; }
  std::optional<SnapshotMeta> take_unwritten_snapshot();
  std::vector<Entry> take_unwritten();
  /// Remembers what write `number` contains. Call it after take_*(), for every write.
  void write_issued(std::uint64_t number, std::uint64_t tick);
  /// Marks write `number` and all earlier writes as durable. Returns the snapshot that became
  /// durable, if any.
  std::optional<SnapshotMeta> write_done(std::uint64_t number);

  std::uint64_t last_issued() const { return last_issued_; }
  std::uint64_t last_done() const { return last_done_; }
  /// The tick at which the oldest unfinished write was issued.
  std::optional<std::uint64_t> oldest_write_tick() const;

 private:
  struct Issued {
    std::uint64_t number;
    std::uint64_t tick;
    /// The last index that this write makes stable. Truncation lowers it to the last remaining
    /// entry.
    Index last;
    bool snapshot_ready;  ///< the pending snapshot is installed when this write is done
  };

  void truncate_from(Index index);
  void mark_stable(Index index);

  const LogView& view_;
  /// A snapshot that was accepted from the leader, but is not yet durable.
  std::optional<SnapshotMeta> snapshot_;
  bool snapshot_unwritten_ = false;
  Index offset_;      ///< index of tail_[0]
  Index handed_out_;  ///< first index not yet in a Write
  std::deque<Entry> tail_;
  std::deque<Issued> issued_;
  std::uint64_t last_issued_ = 0;
  std::uint64_t last_done_ = 0;
};

}  // namespace skald::raft
