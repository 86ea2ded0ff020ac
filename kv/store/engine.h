// The interface of the ordered key-value engine beneath a data store. A crash may lose any writes
// that were not flushed.
//
// Two implementations: LevelDB without its write-ahead log, and MemoryEngine.
//
// Invariant: a crash rolls the state back to the end of some `apply` call, but never further than
// the last successful flush. After a failure, every call fails until `reopen`, which rolls back in
// the same way.
//
// Thread-safe, except for `reopen`.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::store {

/// One write. If `value` is absent, the key is deleted.
struct EngineWrite {
  std::string key;
  std::optional<std::string> value;
};

/// Like EngineWrite, but the caller owns the bytes.
struct WriteView {
  std::string_view key;
  std::optional<std::string_view> value;
  /// A promise that the key does not exist before this put. If it is deleted soon, the engine can
  /// then skip both writes. A false promise brings an old value back; the simulator checks for it.
  bool is_new = false;
};

/// Iterates over the keys in order, as of the cursor's creation. Hold it for milliseconds only,
/// because it pins files and memory.
class EngineCursor {
 public:
  virtual ~EngineCursor() = default;
  /// Moves to the first key >= `key`.
  virtual void seek(std::string_view key) = 0;
  /// Requires: valid().
  virtual void next() = 0;
  /// False at the end and after a failure: see `status`.
  virtual bool valid() const = 0;
  /// Requires: valid(). The views are valid until the next call. If the value cannot be read, it is
  /// empty, and the cursor has failed.
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  virtual Status status() const = 0;
};

/// A point-in-time view of the engine. While it exists, values overwritten since cannot be freed.
class EngineSnapshot {
 public:
  virtual ~EngineSnapshot() = default;
};

/// Takes the position of a key, and its value, which is valid during the call.
using EachValue = absl::FunctionRef<void(std::size_t, std::string_view)>;

class Engine {
 public:
  virtual ~Engine() = default;

  /// Applies all writes or none. They are visible when this returns, but become durable only later.
  virtual Status apply(const std::vector<WriteView>& writes) = 0;
  virtual Result<std::optional<std::string>> get(std::string_view key) = 0;
  /// Like get() for many keys, at less cost. It skips a key that is absent or cannot be read.
  virtual void get_each(std::span<const std::string_view> keys, EachValue each) {
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (const auto value = get(keys[i]); value.ok() && value->has_value()) each(i, **value);
    }
  }
  virtual std::shared_ptr<EngineSnapshot> snapshot() = 0;
  /// A cursor over `snapshot` of this engine, or over the present state if null.
  virtual Result<std::unique_ptr<EngineCursor>> cursor(const EngineSnapshot* snapshot) = 0;

  /// When this returns, everything applied before is durable.
  virtual Status flush() = 0;
  /// Does a bounded piece of work, by which the next flush frees garbage in blob files. Blocks.
  virtual Status collect_blobs() { return {}; }
  /// Sets the most garbage that compact() may leave in blob files.
  virtual void limit_garbage(std::uint64_t /*bytes*/) {}
  /// The end of a first part of [begin, end) that compact() takes only seconds for.
  virtual std::string slice_end(std::string_view /*begin*/, std::string_view end) {
    return std::string(end);
  }
  /// Frees the disk space of deleted keys in [begin, end). Blocks.
  virtual Status compact(std::string_view begin, std::string_view end) = 0;
  /// Does a piece of the work after which no file has a value that was deleted or replaced before
  /// the first piece. Returns true if more is left. Blocks. Requires: no older snapshot is open.
  virtual Result<bool> rewrite(bool /*is_first*/) { return false; }
  /// Bytes on disk in [begin, end), roughly; data that is not flushed yet may be left out.
  virtual std::uint64_t approximate_bytes(std::string_view begin, std::string_view end) = 0;
  /// The size of the record that a write of `key` would turn into garbage on disk. 0 if there is
  /// none, or it cannot be read. `exists` is a hint.
  virtual std::uint64_t stored_bytes(std::string_view key, bool /*exists*/) {
    const auto value = get(key);
    return value.ok() && value->has_value() ? key.size() + (*value)->size() : 0;
  }

  /// Memory used by unflushed data and caches. For MemoryEngine, the size of all keys and values.
  virtual std::uint64_t memory_bytes() = 0;
  /// The number of deletes so far that left nothing to compact, because their key was never stored.
  virtual std::uint64_t cancelled_deletes() { return 0; }

  /// The bytes of erased records that have left the disk so far without a compaction.
  virtual std::uint64_t freed_bytes() { return 0; }

  /// The first damage that any call has met, on any thread. So a reader that gives up hides
  /// nothing.
  virtual Status soundness() const = 0;

  virtual Status status() const = 0;
  /// Closes and reopens the engine, which may lose unflushed writes. Fails while cursors or
  /// snapshots exist.
  virtual Status reopen() = 0;
};

}  // namespace skald::store
