// Wraps one LevelDB database with its own Env, lock and failure state. Both the log store and the
// data engine are built on it.
//
// After a failed append, LevelDB may continue and acknowledge writes that the next recovery drops.
// So any failed write, sync or flush poisons the handle: every later call fails with the first
// reason until `open` has closed, reopened and recovered the database.
//
// `open` refuses a database with missing or damaged files. Its error names the file. A last write
// that a crash left incomplete is not damage, and is cut off (record_log.h).
//
// Thread-safe, except for `open`, `close` and destruction.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "kv/store/compaction_backlog.h"
#include "kv/store/disk_env.h"
#include "kv/store/file_system.h"
#include "kv/store/open_files.h"
#include "kv/store/open_mode.h"

namespace leveldb {
class Cache;
class DB;
class FilterPolicy;
class Logger;
struct ReadOptions;
class Status;
class WriteBatch;
}  // namespace leveldb

namespace skald::store {

struct DatabaseOptions {
  std::string path;
  /// Set if the database has existed before. A missing database then means data loss, not a first
  /// start.
  bool must_exist = false;
  /// If set, LevelDB's write-ahead log is not written to disk (disk_env.h).
  bool discard_logs = false;
  std::size_t write_buffer_bytes = 0;
  std::size_t block_bytes = 0;
  std::size_t cache_bytes = 0;
  std::size_t file_bytes_max = 0;
  int tables_max = 0;  ///< whose index and filter stay in memory
  std::size_t open_files_max = 0;
  bool bloom_filter = false;
  bool compress = false;
  OpenMode mode{};
  /// For tests; see DiskEnvOptions.
  bool hold_background = false;
};

/// The options for every read. One without checksums would put a damaged block into the cache,
/// where all later reads would trust it.
leveldb::ReadOptions checked_read();

class Database {
 public:
  Database(FileSystem& files, DatabaseOptions options);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  /// Opens the database, or closes and opens it again. Fails while an iterator or snapshot holds a
  /// pin().
  Status open();

  /// Returns ok, or the failure that has made the database unusable.
  Status usable() const;
  /// Marks the database as failed until the next `open`. If it has already failed, the earlier
  /// reason is kept. Returns the reason that is kept.
  Error poison(Error reason);

  /// Requires: usable().
  leveldb::DB& db();
  /// For further files in its folder. `open` closes them.
  OpenFiles& open_files() { return open_files_; }

  Status write(leveldb::WriteBatch& batch, bool sync);
  /// Makes all earlier writes durable by writing the memtable to table files. Concurrent writes are
  /// allowed.
  Status flush();
  /// Compacts the key interval, which frees the space of deleted and overwritten records. An empty
  /// `end` means no upper bound. Also empties the block cache. Blocks until it is done.
  Status compact(std::string_view begin, std::string_view end);
  /// See Engine::slice_end(). Requires: usable().
  std::string slice_end(std::string_view begin, std::string_view end);
  /// The size of the memtables and the block cache; 0 while the database is unusable.
  std::uint64_t memory_bytes();
  /// The first damage that any call has met. It outlasts `open`.
  Status soundness() const;
  /// Keeps `error` for soundness(), if it is damage, and returns it.
  Error noted(Error error);
  /// For tests: runs the background work that `hold_background` has delayed.
  void settle();

  /// Turns a failed LevelDB status into an Error, which is noted().
  Error explain(std::string_view action, const leveldb::Status& status);

  /// Iterators and snapshots hold a pin, so that `open` does not close the database under them.
  std::shared_ptr<void> pin();

  const std::string& path() const { return options_.path; }

 private:
  Status open_clean();
  void close();
  Status probe();
  /// Writes a deletion of a nonexistent key at each end of the interval and in each table, to force
  /// the next compaction to rewrite all of it. LevelDB rewrites its deepest level only where a
  /// higher level overlaps it. Without this trick, deleted records that were flushed straight to
  /// the deepest level would stay on disk.
  Status span(std::string_view begin, std::string_view end);
  Status verify_tables();

  FileSystem& files_;
  const DatabaseOptions options_;
  std::unique_ptr<leveldb::Logger> no_log_;
  std::unique_ptr<const leveldb::FilterPolicy> filter_;
  std::unique_ptr<leveldb::Cache> cache_;
  OpenFiles open_files_{files_, options_.open_files_max};
  CompactionBacklog backlog_{files_};
  std::unique_ptr<DiskEnv> env_;
  std::optional<DiskEnv::Hold> hold_;
  std::unique_ptr<leveldb::DB> db_;
  // Blocks other writers while span() checks that a key is absent and then deletes it.
  std::recursive_mutex writing_;
  std::size_t unmeasured_bytes_ = 0;  // written since the backlog was measured; guarded by writing_
  std::atomic<std::uint64_t> written_bytes_ = 0;
  mutable std::mutex mutex_;
  Status status_;
  std::atomic<bool> is_usable_ = false;  // status_.ok(), for reading without the lock
  Status soundness_;
  std::atomic<int> pins_ = 0;
};

}  // namespace skald::store
