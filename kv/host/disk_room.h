// The rules by which a node lives within the free space of its disk (docs/internals/stores.md): the
// size of its ballast file, how much garbage it tolerates, and when its writes wait. All amounts
// are bytes.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::host {

/// The disk of a data directory at one moment. The default is a disk that never fills.
struct DiskRoom {
  /// Includes the ballast, and the temporary files of running compactions.
  std::uint64_t free = std::uint64_t{1} << 60;
  std::uint64_t reserve = 0;  ///< node.disk_reserve_bytes
  std::uint64_t used = 0;     ///< by the log and the stores
  std::uint64_t ballast = 0;
  /// What the due compactions of all databases must rewrite (store::CompactionBacklog), or what the
  /// running ones have written if that is more.
  std::uint64_t backlog = 0;

  /// True if next to nothing is free above the reserve.
  bool is_full() const;
  /// What counts as free for tenants, who hold `held` together. That is the room above the reserve.
  /// But while the node's own garbage, or the log or snapshot by which it catches up, fills that
  /// room, a part of the reserve stands in for it. So only the largest tenants are refused.
  std::uint64_t for_tenants(std::uint64_t held) const;
  /// The amount at which each kind of garbage is reclaimed at the latest: log that awaits a flush,
  /// truncated log, and erased records.
  std::uint64_t garbage_max() const;
  /// The most log that the ranges of a store may hold for followers, together.
  std::uint64_t held_log_max() const;
  /// The most that replicas may take to catch up. The rest is needed to delete. A snapshot gets
  /// more, because it is the last resort of a replica that has no room for the log. `staged` is the
  /// size of the store's data that belongs to no replica.
  std::uint64_t for_old_log() const;
  std::uint64_t for_snapshots(std::uint64_t staged) const;

  /// The time for which a write of `bytes` to the log or of a snapshot must wait, so that
  /// compactions keep the room that they need. It is 0 while their backlog is small, and fits above
  /// the reserve.
  std::uint64_t delay_us(std::uint64_t bytes) const;
  /// The size at which a group commit takes no further writes.
  std::uint64_t group_commit_max() const;

  /// The size to which the ballast should grow or shrink now. Low free space never shrinks it,
  /// because a program that is filling the disk would take that room, too.
  std::uint64_t next_ballast() const;
  /// The size of the ballast after the disk has refused an own write of `bytes`.
  std::uint64_t ballast_after_refusal(std::uint64_t bytes) const;

  /// A compaction rewrites the live entries, which are fewest just after a truncation.
  enum class LogMoment : std::uint8_t { busy, truncated, idle };
  /// True if the log should be compacted, given estimates of its deleted and its live entries.
  bool is_log_worth_compacting(std::uint64_t garbage, std::uint64_t live, LogMoment moment) const;
};

/// The sizes of LevelDB's buffers and tables, such that its flushes and compactions fit into the
/// ballast.
struct DiskBuffers {
  std::size_t log = 0;  ///< the log's memtable
  std::size_t data = 0;
  std::size_t table = 0;
  std::size_t flush = 0;  ///< a store is flushed after this much log
};
DiskBuffers buffers_for(std::uint64_t reserve);

}  // namespace skald::host
