// Keeps the large values of a database in files of their own (WiscKey, FAST 2016), because LevelDB
// would rewrite them at each level. The database has their addresses (blob_codec.h).
//
// Each batch with enough large values makes one file, NUMBER.blob, which never changes. It is
// synced before the database gets its addresses. blob_ledger.h says when it goes. Every write of
// the database must pass through this class. A failed one poisons the database.
//
// Owned by the disk engine. Thread-safe, except for open().
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "kv/store/blob_index.h"
#include "kv/store/blob_ledger.h"
#include "kv/store/database.h"
#include "kv/store/disk_engine.h"

namespace leveldb {
class Snapshot;
}  // namespace leveldb

namespace skald::store {

class Blobs {
 public:
  /// Keeps files from being removed.
  using Pin = std::shared_ptr<const void>;

  Blobs(FileSystem& files, Database& database, const DiskEngineOptions& options);
  ~Blobs();

  /// Call it after each Database::open(). Removes the files that the database does not know, and
  /// fails if one is missing or found damaged.
  Status open();

  /// Checks all checksums of one file.
  static Status verify(FileSystem& files, const std::string& path);

  /// Requires: each key comes once.
  Status write(std::span<const WriteView> writes);
  /// Flushes the database, and removes the files that may go then.
  Status flush();
  /// The same, but only if a file waits for it.
  Status remove_dead();
  /// Moves the live values out of sparse files, until the others have at most `garbage_max` dead
  /// bytes. Returns true if it has stopped early, after about a memtable's size.
  Result<bool> collect(std::uint64_t garbage_max);
  // See BlobLedger.
  void condemn_garbage() {
    const std::scoped_lock lock(writing_, mutex_);
    ledger_.condemn_garbage();
  }
  bool has_condemned() const {
    const std::lock_guard lock(mutex_);
    return ledger_.has_condemned();
  }

  /// The value in the database, which may be an address.
  Result<std::optional<std::string>> stored(std::string_view key);
  /// Hold the result from before the address is found until its value is read.
  Pin pin() { return begin_reading(true); }
  /// The same for a new snapshot, which keeps only the files that it can read.
  std::pair<const leveldb::Snapshot*, Pin> snapshot();
  Result<std::string> read(std::string_view key, const BlobAddress& address);

  /// BlobIndex::find() for each key.
  std::vector<std::optional<BlobAddress>> indexed(std::span<const std::string_view> keys) const;
  /// Memory for a series of reads.
  struct Buffers {
    std::string path;
    std::string record;
    std::string plain;
  };
  /// Like read(), for an address that may be another key's. So a failure does not count as damage.
  /// The value points into `buffers`.
  std::optional<std::string_view> try_read(std::string_view key, const BlobAddress& address,
                                           Buffers& buffers);

  std::uint64_t live_bytes(std::string_view begin, std::string_view end) const;
  /// The size of the files removed so far, less what was moved out of them.
  std::uint64_t freed_bytes() const { return freed_bytes_; }

 private:
  /// A file, and a batch with its addresses.
  struct Draft;

  std::string path_of(std::uint64_t file) const;
  void set_path(std::string& path, std::uint64_t file) const;
  Status load();
  void load_index();
  Pin begin_reading(bool also_later);
  void put_address(Draft& draft, std::string_view key, std::size_t offset);
  Status write_file(const Draft& draft);
  Status commit(Draft& draft);
  Status move_live(std::uint64_t file, Draft& draft);

  FileSystem& files_;
  Database& database_;
  const DiskEngineOptions options_;
  std::atomic<std::uint64_t> freed_bytes_ = 0;
  std::mutex writing_;        // held for a whole batch; locked before mutex_
  mutable std::mutex mutex_;  // guards the following
  BlobLedger ledger_;
  BlobIndex index_;                // empty without DiskEngineOptions::indexes_blobs
  std::uint64_t moved_bytes_ = 0;  // out of files that are still there
};

}  // namespace skald::store
