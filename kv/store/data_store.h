// Holds the applied state of all replicas of one store. They share one storage engine (engine.h),
// which is either LevelDB or an in-memory equivalent.
//
// The apply thread of the store owns it. Calls block.
//
// Invariants:
// * A DataBatch is written atomically, even if it spans several ranges.
// * A crash may lose whole batches, but only those written since the last flush. The applied
//   indexes roll back with the data, and the caller replays the Raft log from there.
// * The Raft log may be truncated only up to `flushed`.
// * After a failed write or flush, every call returns that error until `reopen`. Unflushed batches
//   are then lost and must be replayed.
//
// Thread-safe, except for `reopen` and destruction.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "config/base/result.h"
#include "kv/store/catalog.h"
#include "kv/store/data_types.h"
#include "kv/store/engine.h"

namespace skald::store {

/// Iterates in order over the keys in a list of extents (key intervals), starting at the first key.
/// Keys are returned without their space prefix. See EngineCursor.
class DataCursor {
 public:
  DataCursor(std::unique_ptr<EngineCursor> cursor, Extents extents);

  /// Moves to the first key >= `key` inside the extents.
  void seek(std::string_view key);
  /// Requires: valid().
  void next();
  bool valid() const { return valid_; }
  /// Requires: valid(). The views are valid until the next call.
  std::string_view key() const { return cursor_->key().substr(sizeof(Space)); }
  std::string_view value() const { return cursor_->value(); }
  /// Returns the read error, if any. Check it when valid() turns false, to tell a failure from the
  /// end of the keys.
  Status status() const { return cursor_->status(); }

 private:
  void settle();

  std::unique_ptr<EngineCursor> cursor_;
  Extents extents_;
  std::size_t extent_ = 0;
  std::string end_;  // the database key at which the current extent ends (exclusive)
  bool valid_ = false;
};

struct KeyValue {
  std::string key;
  std::string value;

  bool operator==(const KeyValue&) const = default;
};

/// One replica's data as it was at one applied index, to be read in pieces.
///
/// Reopening the store invalidates the snapshot. Reads then fail, and the reader must start over
/// with a new snapshot.
class DataSnapshot {
 public:
  DataSnapshot(Engine& engine, ReplicaRecord record, Applied applied);

  const ReplicaRecord& record() const { return record_; }
  const Applied& applied() const { return applied_; }

  enum class Part : std::uint8_t { kLocal, kData };
  struct Chunk {
    std::vector<KeyValue> items;
    std::optional<std::string> next;  // first key of the next chunk; absent at the end
  };
  /// Reads items starting at key `from` until their size exceeds `max_bytes`; at least one unless
  /// none is left.
  Result<Chunk> read(Part part, std::string_view from, std::uint64_t max_bytes);

 private:
  friend class DataStore;
  void end();

  Engine& engine_;
  const ReplicaRecord record_;
  const Applied applied_;
  std::mutex mutex_;
  std::shared_ptr<EngineSnapshot> snapshot_;  // null once the store has invalidated it
};

struct DataCounters {
  std::uint64_t batches = 0;
  std::uint64_t writes = 0;
  std::uint64_t flushes = 0;
  std::uint64_t garbage_intervals = 0;
  std::uint64_t garbage_keys_deleted = 0;
};

class DataStore {
 public:
  /// Opens the store, and loads its metadata from `engine`.
  static Result<std::unique_ptr<DataStore>> open(std::unique_ptr<Engine> engine);
  DataStore(const DataStore&) = delete;
  DataStore& operator=(const DataStore&) = delete;

  Status write(const DataBatch& batch);
  Result<std::optional<std::string>> get(Space space, std::string_view key);
  /// See Engine::get_each(). Each key comes with its space.
  void get_each(std::span<const std::pair<Space, std::string>> keys, EachValue each);
  Result<DataCursor> iterate(const Extents& extents);

  std::vector<ReplicaRecord> replicas() const;
  std::optional<ReplicaRecord> replica(RangeId range) const;
  /// applied() returns the replica's latest applied index, and flushed() the latest one that is
  /// certainly on disk. Both return nothing if there is no such replica.
  std::optional<Applied> applied(RangeId range) const;
  std::optional<Applied> flushed(RangeId range) const;

  /// When this returns, everything written before is on disk. Takes tens of milliseconds, or no
  /// time if nothing was written since the last flush. Writes continue meanwhile.
  Status flush();

  /// Allocates an unused space (a key prefix), for example to install a snapshot into. If no
  /// replica record refers to the space by the next restart, its keys are deleted.
  Space allocate_space();
  Status abandon_space(Space space);

  /// Takes a snapshot of the data of the range's replica. Returns null if there is no such replica.
  Result<std::shared_ptr<DataSnapshot>> snapshot(RangeId range);
  /// True while a snapshot is open. Compactions keep the records that it can read.
  bool has_snapshots() const;

  std::uint64_t memory_bytes() { return engine_->memory_bytes(); }
  /// Approximate size on disk; may leave out data that is not flushed yet.
  std::uint64_t approximate_bytes(const Extents& extents);
  /// The same for all that compact(first, last) covers.
  std::uint64_t approximate_bytes(const Garbage& first, const Garbage& last);
  /// See Engine::stored_bytes().
  std::uint64_t stored_bytes(Space space, std::string_view key, bool exists = false);

  struct GarbageStep {
    bool more = false;
    std::optional<Garbage> emptied;  // an interval that is now empty; compact it if it was large
  };
  /// Deletes up to `max_keys` unused keys.
  Result<GarbageStep> collect_garbage(std::uint64_t max_keys);
  /// Frees the disk space of deleted keys. May block for a long time, so do not call it on the
  /// apply thread.
  Status compact(Space space, const Interval& interval);
  /// Compacts from the beginning of `first` to the end of `last`, with all spaces in between.
  Status compact(const Garbage& first, const Garbage& last);

  /// Compacts a first slice of the interval, and returns the rest, if any.
  Result<std::optional<Garbage>> compact_some(const Garbage& all);
  /// See Engine::rewrite(). Afterwards, is_rewriting() tells whether more is left.
  Status rewrite(bool is_first) {
    const Result<bool> more = engine_->rewrite(is_first);
    is_rewriting_ = !more || *more;
    return more ? Status() : more.error();
  }
  bool is_rewriting() const { return is_rewriting_; }

  // For these three, see Engine.
  void limit_garbage(std::uint64_t bytes) { engine_->limit_garbage(bytes); }
  std::uint64_t freed_bytes() { return engine_->freed_bytes(); }
  std::uint64_t cancelled_deletes() { return engine_->cancelled_deletes(); }

  /// See Engine::soundness().
  Status soundness() const { return engine_->soundness(); }

  Status status() const { return engine_->status(); }
  /// Invalidates all snapshots, reopens the engine and reloads the catalog.
  Status reopen();
  DataCounters counters() const;

 private:
  explicit DataStore(std::unique_ptr<Engine> engine);
  Status load();
  Status commit();

  const std::unique_ptr<Engine> engine_;
  std::atomic<bool> is_rewriting_ = false;
  // Held for the whole of each write, so that the catalog and the engine change in the same order.
  std::mutex order_;
  // The writes for commit(), and the text of their physical keys. Guarded by `order_`.
  std::vector<WriteView> writes_;
  std::string keys_;
  mutable std::mutex mutex_;  // guards the members below; locked after `order_`
  Catalog catalog_;
  std::map<RangeId, std::pair<ReplicaId, Applied>> flushed_;
  std::uint64_t flushed_batches_ = 0;
  std::vector<std::weak_ptr<DataSnapshot>> snapshots_;
  DataCounters counters_;
};

}  // namespace skald::store
