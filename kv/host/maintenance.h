// Decides when to flush and when to compact a store's data (docs/internals/stores.md). A flush
// allows the log to be truncated, and a compaction frees disk space.
//
// A part of a store (store.h). At most one flush and one cleanup job (Tidy) run at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/host/disk_room.h"
#include "kv/host/ready.h"
#include "kv/range/store_host.h"
#include "kv/store/data_store.h"

namespace skald::host {

class Replica;

/// Does the work of Ready::tidy, and may block for long. May return an interval to compact: one
/// that is now empty, or the rest of a large one.
Result<std::optional<store::Garbage>> tidy(store::DataStore& data, const Tidy& piece);

class Maintenance {
 public:
  /// The data is flushed once `flush_bytes` have been logged since the last flush. Until then,
  /// those log entries stay in memory, and would have to be replayed after a restart.
  Maintenance(store::DataStore& data, Ready& ready, std::size_t flush_bytes)
      : data_(data), ready_(ready), flush_bytes_(flush_bytes) {}

  /// Called when the store has opened its data. `host` has the log that must be replayed.
  void begin(const range::StoreHost& host, std::uint64_t now_ms);
  /// Returns the size of the entries.
  std::size_t logged(const store::WriteSet& set, std::uint64_t now_ms);
  /// Records data that awaits a flush: a part of a snapshot, or entries that the last one missed.
  void staged(std::size_t bytes) { unflushed_bytes_ += bytes; }
  /// Call it before the batch is written. The batch is that of `replica`, if any.
  void applied(const store::DataBatch& batch, const Replica* replica = nullptr);
  /// Records that `write` has erased a large record. `prefix` is the result of
  /// Replica::bulk_prefix() for its key.
  void erased_bulk(const store::DataWrite& write, std::string_view prefix);
  /// Records that records of about this size were erased because they had expired.
  void expired(std::uint64_t bytes) { expired_bytes_ += bytes; }
  void tick(std::uint64_t now_ms, const DiskRoom& room);
  /// Call this instead of tick() for an in-memory store. Returns true if the caller should flush
  /// now; in memory, a flush costs nothing.
  bool tick_in_memory(std::uint64_t now_ms);
  void flush_soon() { must_flush_ = true; }
  /// Collects all garbage, waits until no snapshot is open, and then runs DataStore::rewrite().
  void rewrite() { next_rewrite_ = Tidy::Rewrites::first; }
  bool is_rewriting() const { return next_rewrite_ != Tidy::Rewrites::no; }
  void flushed() { is_flushing_ = false; }
  /// Call it when tidy() has finished. `worth` is the interval that tidy() found worth compacting,
  /// if any.
  void tidied(std::optional<store::Garbage> worth, std::uint64_t now_ms);
  /// Starts the next piece of compaction or garbage collection, if any. Pieces are
  /// small, so that other stores get their turn.
  void tidy_more(std::uint64_t now_ms, const DiskRoom& room);

  /// True while another thread flushes or tidies the data.
  bool is_under_way() const { return is_flushing_ || is_tidying_; }
  bool is_busy() const { return is_under_way() || !to_compact_.empty(); }
  /// True while writes outrun flushes or compactions, and should be slowed.
  bool is_behind() const { return is_behind_; }
  std::size_t unflushed_bytes() const { return unflushed_bytes_; }
  /// See landscape::StoreAnnouncement::logged_mib_per_s.
  std::uint32_t logged_mib_per_s(std::uint64_t now_ms) {
    return static_cast<std::uint32_t>(log_rate_.per_s(now_ms * 1000) >> 20);
  }

 private:
  /// Chooses the writes of a tick whose old records are measured: the first ones, then ever fewer.
  struct Sampler {
    std::uint64_t seen = 0;
    std::uint64_t next = 1;
    std::uint64_t step = 1;  ///< the number of writes that the next sample stands for
  };

  void count_garbage(std::uint64_t now_ms);
  void reclaimed(std::uint64_t bytes);
  bool garbage_exceeds(std::uint64_t quarters);
  bool is_quiet(std::uint64_t now_ms) const;
  void maybe_trim(std::uint64_t now_ms);
  bool is_worth_compacting(std::uint64_t now_ms);
  bool may_rewrite(std::uint64_t now_ms) const;
  bool is_worth_collecting(std::uint64_t now_ms);
  std::uint64_t replica_bytes();
  void plan_compaction();
  bool is_large(const store::Garbage& erased);
  std::optional<store::Garbage> next_bulk(std::uint64_t now_ms);

  store::DataStore& data_;
  Ready& ready_;
  const std::size_t flush_bytes_;
  DiskRoom room_;
  bool is_flushing_ = false;
  bool is_tidying_ = false;
  bool is_behind_ = false;
  bool must_flush_ = false;
  Tidy::Rewrites next_rewrite_ = Tidy::Rewrites::no;
  bool piece_rewrites_ = false;  // the job under way does
  std::uint64_t rewrite_not_before_ms_ = 0;
  std::size_t unflushed_bytes_ = 0;
  // Bytes of log entries flushed since free memory was last returned to the system.
  std::size_t freed_bytes_ = 0;
  std::uint64_t logged_ms_ = 0;  // time at which the last command was logged
  range::Rate log_rate_;
  std::uint64_t flushed_ms_ = 0;
  // Keys erased since the last compaction. An earlier process may have left some.
  std::uint64_t erased_ = 1;
  Sampler erases_;
  Sampler overwrites_;
  // The estimated size of the records that were erased or replaced since the last compaction.
  std::uint64_t garbage_bytes_ = 0;
  std::uint64_t tick_garbage_bytes_ = 0;  // the same since the last tick, which adds it
  std::uint64_t much_erased_ms_ = 0;      // time of the last tick that added much
  std::uint64_t pinned_bytes_ = 0;        // garbage that was compacted while a snapshot was open
  std::uint64_t cancelled_ = 0;           // DataStore::cancelled_deletes() at the last tick
  std::uint64_t blobs_freed_ = 0;         // DataStore::freed_bytes() at the last tick
  // Bytes logged since the last compaction. Starts high, because an earlier process may have left
  // much to compact.
  std::uint64_t logged_bytes_ = std::uint64_t{1} << 40;
  std::uint64_t expired_bytes_ = 0;  // since the last compaction
  std::vector<Tidy> to_compact_;
  std::uint64_t compact_ms_ = 0;  // time spent on the current compaction
  std::uint64_t compact_not_before_ms_ = 0;
  std::uint64_t urgent_not_before_ms_ = 0;  // the same if there is too much garbage for the room
  std::uint64_t piece_began_ms_ = 0;
  // The key intervals in which large records have been erased, by Replica::bulk_prefix(). An
  // interval is removed when its size is measured, and added again when another record is erased.
  std::map<std::string, store::Garbage, std::less<>> bulk_;
  // The prefix whose size next_bulk() measured last. The next search continues after it.
  std::string bulk_measured_;
  std::optional<store::Garbage> bulk_under_way_;
  std::uint64_t bulk_bytes_ = 0;  // the size of the interval that is_large() measured last
  std::uint64_t bulk_not_before_ms_ = 0;
};

}  // namespace skald::host
