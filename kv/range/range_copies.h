// Copies of ranges for backups: each is the state of one range at one moment, read in pages.
//
// Used on the store's apply thread, because it reads the DataStore. Owned by the store's shell,
// which opens a copy only after the replica has applied all previously acknowledged writes.
//
// Bounds: kOpenMax copies; further ones are refused. A copy that nobody has read for kIdleUs is
// closed, because it keeps the database from deleting old data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "config/base/result.h"
#include "kv/range/backup_file.h"
#include "kv/store/data_store.h"

namespace skald::range {

class RangeCopies {
 public:
  static constexpr std::size_t kOpenMax = 512;  ///< enough for two backups of 256 ranges each
  static constexpr std::uint64_t kIdleUs = 60'000'000;

  /// Identifies a copy by backup id and range. The requester chooses the backup id.
  using Key = std::pair<std::uint64_t, RangeId>;

  struct Page {
    std::string records;  ///< encoded by put_record()
    std::string next;     ///< the first key of the next page; empty at the end
  };

  explicit RangeCopies(store::DataStore& data) : data_(data) {}

  /// Opens a copy of the range's current state. `head` describes that range.
  Status open(const Key& key, BackupRange head, std::uint64_t now_us);
  /// Returns the description that was passed to open(), or null if no such copy is open.
  const BackupRange* find(const Key& key) const;
  /// Reads about `max_bytes` of records, starting at key `from`; at least one unless none is left.
  Result<Page> read(const Key& key, std::string_view from, std::uint64_t max_bytes,
                    std::uint64_t now_us);
  void close(const Key& key) { open_.erase(key); }
  void close_idle(std::uint64_t now_us);
  std::size_t size() const { return open_.size(); }

 private:
  struct Copy {
    BackupRange head;
    std::shared_ptr<store::DataSnapshot> snapshot;
    std::uint64_t read_us = 0;
  };

  store::DataStore& data_;
  std::map<Key, Copy> open_;
};

}  // namespace skald::range
