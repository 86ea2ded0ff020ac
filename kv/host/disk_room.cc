#include "kv/host/disk_room.h"

#include <algorithm>

#include "kv/host/guards.h"

namespace skald::host {

namespace {

constexpr std::uint64_t kMebibyte = 1 << 20;
/// The ballast of an empty directory, and the unit in which it follows the directory's size.
constexpr std::uint64_t kBallastUnit = 8 * kMebibyte;
/// The garbage at which the log is compacted if there is much room.
constexpr std::uint64_t kLogIdleBytes = 4 * kMebibyte;
constexpr std::uint64_t kLogBusyBytes = 128 * kMebibyte;
/// The rate of writes that wait for compactions.
constexpr std::uint64_t kDelayedBytesPerS = kMebibyte;

std::uint64_t above(std::uint64_t amount, std::uint64_t floor) {
  return amount - std::min(amount, floor);
}

/// Before it can be deleted, a logged byte is written twice more: into a table of the log, and into
/// one of its store. In a large directory, buffers_for() limits the need.
std::uint64_t whole_ballast(const DiskRoom& room) {
  return std::min(room.reserve / 4 * 3, (2 * room.used / kBallastUnit + 1) * kBallastUnit);
}

}  // namespace

bool DiskRoom::is_full() const { return above(free, reserve) < kMebibyte; }

/// The stand-in is at most what will be free once the garbage is gone, and half of what is free
/// now. With a tenth of the budget, it gives no room to a tenant that holds 40 % of that.
std::uint64_t DiskRoom::for_tenants(std::uint64_t held) const {
  const std::uint64_t garbage = SKALD_GUARD(Guard::kReserveStandsIn) ? above(used, held) : 0;
  const std::uint64_t stand_in =
      std::min({above(free + garbage, reserve), free / 2, above(free + used, reserve) / 10});
  return std::max(above(free, reserve), stand_in);
}

std::uint64_t DiskRoom::garbage_max() const {
  if (!SKALD_GUARD(Guard::kGarbageFits)) return UINT64_MAX;
  return std::max(above(free, reserve) / 8, kMebibyte);
}

std::uint64_t DiskRoom::held_log_max() const {
  return SKALD_GUARD(Guard::kHeldLogFits) ? above(free, reserve) / 2 : UINT64_MAX;
}

/// Each byte counts twice, because the log and the data have it at the same time.
std::uint64_t DiskRoom::for_old_log() const {
  return above(free, whole_ballast(*this) / 4 * 3) / 2;
}

/// Compactions rewrite what snapshots have written, also that of abandoned ones. So as much again
/// stays free, up to the whole reserve: only small snapshots enter it.
std::uint64_t DiskRoom::for_snapshots(std::uint64_t staged) const {
  const std::uint64_t spare = above(free, whole_ballast(*this) / 2);
  if (!SKALD_GUARD(Guard::kSnapshotLeavesRoom)) return spare;
  return std::max(above(free, reserve), above(spare, staged) / 2);
}

/// Until a write is compacted, it may be on disk four times: in the log, in its store, and in the
/// output of a compaction of each. Writes slow down instead of stopping, because acks and deletions
/// must pass even if a compaction has failed.
std::uint64_t DiskRoom::delay_us(std::uint64_t bytes) const {
  const bool has_room = backlog <= free / 4 && reserve + backlog <= free;
  if (has_room || !SKALD_GUARD(Guard::kBacklogDelays)) return 0;
  return bytes * 1'000'000 / kDelayedBytesPerS;
}

std::uint64_t DiskRoom::group_commit_max() const { return std::min(garbage_max(), 16 * kMebibyte); }

std::uint64_t DiskRoom::next_ballast() const {
  const std::uint64_t affordable = free / 4 * 3 / kMebibyte * kMebibyte;
  const std::uint64_t kept = SKALD_GUARD(Guard::kBallastKept) ? ballast : 0;
  return std::min(whole_ballast(*this), std::max(kept, affordable));
}

std::uint64_t DiskRoom::ballast_after_refusal(std::uint64_t bytes) const {
  if (!SKALD_GUARD(Guard::kBallastGivenUp)) return ballast;
  return above(ballast, std::max(bytes, kMebibyte));
}

bool DiskRoom::is_log_worth_compacting(std::uint64_t garbage, std::uint64_t live,
                                       LogMoment moment) const {
  if (garbage >= garbage_max()) return true;
  if (moment == LogMoment::busy || garbage < live / 2) return false;
  return garbage >= (moment == LogMoment::idle ? kLogIdleBytes : kLogBusyBytes);
}

/// A compaction rewrites four memtables and the 10 MB of level 1, or up to 25 tables, and deletes
/// its input only at the end.
DiskBuffers buffers_for(std::uint64_t reserve) {
  if (reserve == 0) reserve = UINT64_MAX;  // there is no ballast to fit into
  const auto data = static_cast<std::size_t>(
      std::clamp(above(reserve, 32 * kMebibyte) / 7, kMebibyte, 32 * kMebibyte));
  const auto table = static_cast<std::size_t>(std::clamp(reserve / 64, kMebibyte, 16 * kMebibyte));
  return {.log = 2 * data,
          .data = data,
          .table = table,
          .flush = std::min<std::size_t>(2 * data, 32 * kMebibyte)};
}

}  // namespace skald::host
