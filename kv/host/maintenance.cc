#include "kv/host/maintenance.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "kv/host/guards.h"
#include "kv/host/replica.h"
#include "kv/timing.h"

namespace skald::host {

namespace {

/// When the store goes quiet, it flushes early if at least this many bytes are unflushed.
constexpr std::size_t kFlushQuietBytes = 64 << 10;
/// The flush threshold is divided by this under modest load, that is, when the last flush began at
/// least timing::kQuietMs ago. Smaller flushes limit heap fragmentation: freed log entries and
/// memtables leave holes between long-lived objects, and those holes cannot be returned to the OS.
constexpr std::size_t kModestShare = 8;
/// A compaction is due after this many keys have been erased. kCompactAfterErased always applies.
/// The lower kCompactQuietErased applies only when the store is quiet, and only if the compaction
/// would rewrite at most kCompactRewrites times the bytes logged since the last one.
constexpr std::uint64_t kCompactAfterErased = 200'000;
constexpr std::uint64_t kCompactQuietErased = 100;
constexpr std::uint64_t kCompactRewrites = 4;
/// Expiry frees much and logs little. So a compaction is also due, even under load, if this many
/// bytes have expired and it would rewrite at most kCompactRewrites times as much.
constexpr std::uint64_t kCompactExpiredBytes = 4 << 20;
/// The same holds for records that were erased in any other way, as by a purge, once no tick has
/// erased this much for timing::kQuietMs.
constexpr std::uint64_t kMuchErasedBytes = 256 << 10;
/// Intervals are compacted together up to this size on disk.
constexpr std::uint64_t kCompactPieceBytes = 48 << 20;
/// Under load, compactions take at most 1/kCompactShare of the time.
constexpr std::uint64_t kCompactShare = 10;
/// Large records (see Replica::bulk_prefix()) are compacted away once the erased ones occupy
/// kBulkFlushes * flush_bytes on disk, or half of DiskRoom::garbage_max().
constexpr std::uint64_t kBulkFlushes = 2;
/// The maximum number of key prefixes for which we track erased large records. If the table is
/// full, a new prefix is ignored; it gets another chance when its next record is erased.
constexpr std::size_t kBulkPrefixes = 256;
/// From this much garbage and a quarter of the store on, compactions take the time that they need.
/// At twice as much, writers are slowed.
constexpr std::uint64_t kMuchGarbageBytes = 256 << 20;
/// They are also slowed if the log for this many flushes has gathered during one.
constexpr std::size_t kBehindFlushes = 2;
constexpr std::uint64_t kGarbageAtOnce = 1000;
constexpr store::Space kLastSpace = UINT32_MAX - 1;
/// Memory is returned to the OS after this many bytes of log have been freed. The first threshold
/// applies when the store is quiet, the second under load.
constexpr std::size_t kTrimQuietBytes = 1 << 20;
constexpr std::size_t kTrimBusyBytes = 256 << 20;
/// In memory, a log entry counts as the size of its command plus this overhead.
constexpr std::size_t kEntryBytes = 128;

}  // namespace

Result<std::optional<store::Garbage>> tidy(store::DataStore& data, const Tidy& piece) {
  if (piece.compact && !piece.through) return data.compact_some(*piece.compact);
  if (piece.compact || piece.rewrites != Tidy::Rewrites::no) {
    SKALD_RETURN_IF_ERROR(piece.compact ? data.compact(*piece.compact, *piece.through)
                                        : data.rewrite(piece.rewrites == Tidy::Rewrites::first));
    return std::optional<store::Garbage>();
  }
  auto step = data.collect_garbage(kGarbageAtOnce);
  SKALD_RETURN_IF_ERROR(step);
  if (step->emptied) step->emptied->interval.begin.clear();  // with the keys of earlier steps
  return std::move(step->emptied);
}

void Maintenance::begin(const range::StoreHost& host, std::uint64_t now_ms) {
  logged_ms_ = flushed_ms_ = now_ms;
  // Start at the trim threshold, so that the memory freed during startup is returned to the system
  // once the store is quiet.
  freed_bytes_ = kTrimQuietBytes;
  is_behind_ = false;
  next_rewrite_ = Tidy::Rewrites::no;
  to_compact_.clear();
  bulk_.clear();
  unflushed_bytes_ = 0;
  for (const auto& [id, range] : host.ranges()) {
    if (!range->initialised()) continue;
    const raft::MemoryLog& log = range->durable_log();
    const raft::Index first = std::max(range->applier().applied().index + 1, log.first_index());
    if (first > log.last_index()) continue;
    for (const raft::Entry& entry : log.entries(first, log.last_index() + 1, ~0ULL).entries) {
      unflushed_bytes_ += entry.bytes() + kEntryBytes;
    }
  }
}

std::size_t Maintenance::logged(const store::WriteSet& set, std::uint64_t now_ms) {
  std::size_t bytes = 0;
  for (const store::ReplicaWrite& write : set.replicas) {
    for (const store::LogEntry& entry : write.entries) bytes += entry.data.size() + kEntryBytes;
  }
  if (bytes == 0) return 0;
  unflushed_bytes_ += bytes;
  logged_bytes_ += bytes;
  log_rate_.add(bytes, now_ms * 1000);
  logged_ms_ = now_ms;
  return bytes;
}

void Maintenance::applied(const store::DataBatch& batch, const Replica* replica) {
  for (const store::DataWrite& write : batch.writes) {
    if (write.is_new) continue;
    erased_ += write.value ? 0 : 1;
    Sampler& sampler = write.value ? overwrites_ : erases_;
    if (++sampler.seen < sampler.next) continue;
    const bool exists =
        !write.value && replica != nullptr && !replica->bulk_prefix(write.key).empty();
    tick_garbage_bytes_ += sampler.step * data_.stored_bytes(write.space, write.key, exists);
    sampler.step = 1 + sampler.seen / 4;
    sampler.next += sampler.step;
  }
}

/// Each prefix has a key interval that awaits compaction. This extends it to the key that was just
/// erased. The interval starts at the prefix itself, so it also covers records erased before a
/// restart.
void Maintenance::erased_bulk(const store::DataWrite& write, std::string_view prefix) {
  if (const auto found = bulk_.find(prefix); found != bulk_.end()) {
    found->second.space = write.space;
    if (found->second.interval.end < write.key) found->second.interval.end = write.key;
  } else if (bulk_.size() < kBulkPrefixes) {
    bulk_.emplace(prefix, store::Garbage{write.space, {std::string(prefix), write.key}});
  }
}

bool Maintenance::is_large(const store::Garbage& erased) {
  bulk_bytes_ = data_.approximate_bytes({{erased.interval, erased.space}});
  return bulk_bytes_ >= kBulkFlushes * flush_bytes_ ||
         std::min(bulk_bytes_, garbage_bytes_) >= room_.garbage_max() / 2;
}

/// Returns the next key interval whose erased large records should be compacted away. Left alone,
/// LevelDB never frees the space of messages already consumed from a busy queue. The usual trigger,
/// kCompactAfterErased, comes too late: with large records, the disk would fill up first.
std::optional<store::Garbage> Maintenance::next_bulk(std::uint64_t now_ms) {
  while (now_ms >= bulk_not_before_ms_ && !bulk_.empty()) {
    // Go round-robin, so that a prefix that is always large does not starve the others.
    const auto next = bulk_.upper_bound(bulk_measured_);
    auto one = bulk_.extract(next == bulk_.end() ? bulk_.begin() : next);
    bulk_measured_ = std::move(one.key());
    if (is_large(one.mapped())) return std::move(one.mapped());
  }
  return std::nullopt;
}

bool Maintenance::is_quiet(std::uint64_t now_ms) const {
  return now_ms >= logged_ms_ + timing::kQuietMs;
}

/// Records that garbage has gone without a compaction of the whole store.
void Maintenance::reclaimed(std::uint64_t bytes) {
  if (bytes == 0) return;
  garbage_bytes_ -= std::min(garbage_bytes_, bytes);
  expired_bytes_ -= std::min(expired_bytes_, bytes);
  // If the estimate was too low, that has taken other garbage out of it, too. So a quiet store
  // compacts all the same, provided that little is left beside what was freed.
  logged_bytes_ = std::max(logged_bytes_, bytes);
  erased_ = std::max(erased_, kCompactQuietErased);
}

/// True if there is much garbage, and it amounts to so many quarters of the store.
bool Maintenance::garbage_exceeds(std::uint64_t quarters) {
  return garbage_bytes_ >= quarters * kMuchGarbageBytes &&
         garbage_bytes_ >= replica_bytes() / 4 * quarters;
}

void Maintenance::count_garbage(std::uint64_t now_ms) {
  erases_ = overwrites_ = {};
  if (tick_garbage_bytes_ >= kMuchErasedBytes) much_erased_ms_ = now_ms;
  garbage_bytes_ += std::exchange(tick_garbage_bytes_, 0);
  if (pinned_bytes_ > 0 && !data_.has_snapshots() && SKALD_GUARD(Guard::kPinnedAgain))
    garbage_bytes_ += std::exchange(pinned_bytes_, 0);
  const std::uint64_t cancelled_before = std::exchange(cancelled_, data_.cancelled_deletes());
  erased_ -= std::min(erased_, cancelled_ - cancelled_before);
  const std::uint64_t freed_before = std::exchange(blobs_freed_, data_.freed_bytes());
  reclaimed(blobs_freed_ - freed_before);
}

void Maintenance::tick(std::uint64_t now_ms, const DiskRoom& room) {
  count_garbage(now_ms);
  is_behind_ = (is_flushing_ && unflushed_bytes_ >= kBehindFlushes * flush_bytes_) ||
               (is_tidying_ && garbage_exceeds(2));
  const bool is_modest = now_ms - flushed_ms_ >= timing::kQuietMs;
  const bool much = unflushed_bytes_ >= flush_bytes_ / (is_modest ? kModestShare : 1) ||
                    unflushed_bytes_ >= room.garbage_max();
  const bool long_ago = unflushed_bytes_ > 0 && now_ms - flushed_ms_ >= timing::kFlushAfterMs;
  const bool now_is_good =
      unflushed_bytes_ >= kFlushQuietBytes && (is_quiet(now_ms) || room.is_full());
  if (!is_flushing_ && (std::exchange(must_flush_, false) || much || long_ago || now_is_good)) {
    ready_.flush = is_flushing_ = true;
    flushed_ms_ = now_ms;
    freed_bytes_ += std::exchange(unflushed_bytes_, 0);
  }
  maybe_trim(now_ms);
  tidy_more(now_ms, room);
}

bool Maintenance::tick_in_memory(std::uint64_t now_ms) {
  const std::size_t bytes = std::exchange(unflushed_bytes_, 0);
  freed_bytes_ += bytes;
  maybe_trim(now_ms);
  return bytes > 0;
}

/// Returns the memory of freed log entries to the OS, because the allocator would keep it. The
/// entries are not freed until some time after a flush begins, so a quiet store waits for that.
void Maintenance::maybe_trim(std::uint64_t now_ms) {
  const bool is_cut = is_quiet(now_ms) && !is_flushing_ && now_ms >= flushed_ms_ + timing::kQuietMs;
  if (freed_bytes_ < (is_cut ? kTrimQuietBytes : kTrimBusyBytes)) return;
  freed_bytes_ = 0;
  ready_.trim_memory = true;
}

std::uint64_t Maintenance::replica_bytes() {
  std::uint64_t bytes = 0;
  for (const store::ReplicaRecord& record : data_.replicas()) {
    bytes += data_.approximate_bytes(record.extents);
  }
  return bytes;
}

bool Maintenance::is_worth_compacting(std::uint64_t now_ms) {
  if (garbage_bytes_ >= room_.garbage_max() || garbage_exceeds(1))
    return now_ms >= urgent_not_before_ms_;
  if (now_ms < compact_not_before_ms_) return false;
  if (erased_ >= kCompactAfterErased) return true;
  if (room_.is_full()) return erased_ > 0;
  std::uint64_t gain = expired_bytes_ >= kCompactExpiredBytes ? expired_bytes_ : 0;
  if (is_quiet(now_ms) && erased_ >= kCompactQuietErased) gain = expired_bytes_ + logged_bytes_;
  if (garbage_bytes_ >= (is_quiet(now_ms) ? kMuchErasedBytes : kCompactExpiredBytes) &&
      now_ms >= much_erased_ms_ + timing::kQuietMs) {
    gain = std::max(gain, garbage_bytes_);
  }
  return gain > 0 && replica_bytes() <= kCompactRewrites * gain;
}

/// True if the data of former replicas and of abandoned snapshots should be deleted now.
bool Maintenance::is_worth_collecting(std::uint64_t now_ms) {
  if (data_.counters().garbage_intervals == 0 || !data_.soundness()) return false;
  if (is_quiet(now_ms) || room_.is_full() || is_rewriting()) return true;
  const std::uint64_t all = data_.approximate_bytes({store::kFirstSpace, {}}, {kLastSpace, {}});
  return all >= room_.garbage_max() && all - room_.garbage_max() >= replica_bytes();
}

bool Maintenance::may_rewrite(std::uint64_t now_ms) const {
  if (!is_rewriting() || now_ms < rewrite_not_before_ms_ || !data_.soundness()) return false;
  return next_rewrite_ == Tidy::Rewrites::further ||
         (data_.counters().garbage_intervals == 0 && !data_.has_snapshots());
}

/// Joins neighbouring intervals into one piece, because LevelDB rewrites whole tables. Compacting
/// each small interval by itself would rewrite the same tables many times.
void Maintenance::plan_compaction() {
  std::vector<store::Garbage> all;
  for (const store::ReplicaRecord& record : data_.replicas()) {
    all.push_back({record.local_space, {}});
    for (const store::Extent& one : record.extents) all.push_back({one.space, one.interval});
  }
  std::ranges::sort(all, {},
                    [](const auto& one) { return std::tie(one.space, one.interval.begin); });
  for (store::Garbage& one : all) {
    if (!to_compact_.empty() &&
        data_.approximate_bytes(*to_compact_.back().compact, one) <= kCompactPieceBytes) {
      to_compact_.back().through = std::move(one);
    } else {
      to_compact_.push_back({std::move(one)});
    }
  }
}

void Maintenance::tidy_more(std::uint64_t now_ms, const DiskRoom& room) {
  room_ = room;
  data_.limit_garbage(room.garbage_max() / 2);
  if (is_tidying_) return;
  bulk_under_way_ = next_bulk(now_ms);
  if (!bulk_under_way_ && to_compact_.empty() && is_worth_compacting(now_ms)) {
    if (data_.has_snapshots()) pinned_bytes_ += garbage_bytes_;
    erased_ = garbage_bytes_ = expired_bytes_ = logged_bytes_ = compact_ms_ = 0;
    compact_not_before_ms_ = now_ms + timing::kQuietMs;
    plan_compaction();
  }
  if (bulk_under_way_) {
    ready_.tidy = Tidy{bulk_under_way_, bulk_under_way_};
  } else if (may_rewrite(now_ms)) {
    ready_.tidy = Tidy{{}, {}, next_rewrite_};
    piece_rewrites_ = true;
  } else if (!to_compact_.empty()) {
    ready_.tidy = std::move(to_compact_.back());
    to_compact_.pop_back();
  } else if (is_worth_collecting(now_ms)) {
    ready_.tidy = Tidy{};
  } else {
    return;
  }
  is_tidying_ = true;
  piece_began_ms_ = now_ms;
}

void Maintenance::tidied(std::optional<store::Garbage> worth, std::uint64_t now_ms) {
  is_tidying_ = false;
  if (std::exchange(piece_rewrites_, false)) {
    next_rewrite_ = data_.is_rewriting() ? Tidy::Rewrites::further : Tidy::Rewrites::no;
    // At most half of the time, because a tenant can ask for one rewrite after another.
    rewrite_not_before_ms_ =
        now_ms + std::max(now_ms - piece_began_ms_, timing::kRequestRetryUs / 1000);
    return;
  }
  if (bulk_under_way_) {
    const std::uint64_t before = bulk_bytes_;
    // Pause longer if the interval is still large. That happens when a backup still reads the
    // erased records, or many live records lie between them.
    const std::uint64_t pauses = is_large(*bulk_under_way_) ? kCompactShare : 1;
    reclaimed(before - std::min(before, bulk_bytes_));
    bulk_not_before_ms_ = now_ms + pauses * (now_ms - piece_began_ms_);
    return;
  }
  compact_ms_ += now_ms - piece_began_ms_;
  compact_not_before_ms_ = std::max(compact_not_before_ms_, now_ms + kCompactShare * compact_ms_);
  urgent_not_before_ms_ = now_ms + std::min(compact_ms_, timing::kQuietMs);
  if (worth) to_compact_.push_back({std::move(worth)});
}

}  // namespace skald::host
