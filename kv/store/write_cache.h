// A write-back cache in front of LevelDB's memtable.
//
// The memtable keeps every version of a key, and each costs a search, a flush and compactions. But
// most writes are obsolete within milliseconds: an applied index is overwritten, and a message is
// deleted when its subscriber acknowledges it. This cache keeps only the last write of each key,
// and nothing of a key that was both created (WriteView::is_new) and deleted.
//
// Owned by the disk engine, which writes all of it back in one batch when bytes() reaches a limit.
// Not thread-safe.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "kv/store/engine.h"

namespace skald::store {

class WriteCache {
 public:
  void add(const WriteView& write) { add(Key(write.key), write); }
  void add_all(const std::vector<WriteView>& writes);
  /// The last write of `key`. Views are valid until the cache changes.
  std::optional<WriteView> find(std::string_view key) const;
  /// All writes in key order, in which the memtable takes them fastest.
  std::vector<WriteView> sorted() const;
  void clear();

  /// The approximate memory in use; 0 if the cache is empty.
  std::size_t bytes() const { return bytes_; }
  /// See Engine::cancelled_deletes().
  std::uint64_t cancelled_deletes() const { return cancelled_deletes_; }

 private:
  /// Keys carry their hash, so that the table can grow without reading their text.
  struct Key {
    Key() = default;
    explicit Key(std::string_view of);
    Key(std::string_view of, std::size_t its_hash) : text(of), hash(its_hash) {}

    std::string_view text;
    std::size_t hash = 0;
  };
  /// Finds an entry with this hash, without reading its text.
  struct HashOnly {
    std::size_t hash;
  };
  struct Entry {
    Entry(const WriteView& write, std::size_t key_hash, bool is_new_key);
    operator Key() const { return {{text.get(), key_size}, hash}; }  // NOLINT: for lookups
    WriteView view() const;
    std::size_t bytes() const;
    /// Takes a later write of the key, unless that needs memory of another size.
    bool overwrite(const WriteView& write) const;

    // The set sees only the key, so the value may change in place.
    std::size_t hash;
    std::uint32_t key_size;
    mutable std::uint32_t value_size = 0;
    mutable bool is_delete = false;
    bool is_new;                   // the database below does not have the key
    std::unique_ptr<char[]> text;  // the key, followed by the value
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(const Key& key) const { return key.hash; }
    std::size_t operator()(HashOnly key) const { return key.hash; }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Key& a, const Key& b) const {
      return a.hash == b.hash && a.text == b.text;
    }
    bool operator()(const Key& a, HashOnly b) const { return a.hash == b.hash; }
  };

  void add(const Key& key, const WriteView& write);

  absl::flat_hash_set<Entry, Hash, Equal> entries_;
  std::size_t bytes_ = 0;
  std::uint64_t cancelled_deletes_ = 0;
};

}  // namespace skald::store
