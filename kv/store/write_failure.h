// The first failure after which a DiskEnv leaves the disk alone, and what LevelDB learns of it.
//
// LevelDB 1.23 can crash if it records an error while a manual compaction runs. So for that time a
// failure is *hidden*: the disk stays as after a power loss, the remaining writes are kept in
// memory, and the compaction runs to its end. The Database reads status() instead. A failed
// read cannot be hidden in this way.
//
// Owned by one DiskEnv. Thread-safe.
#pragma once

#include <leveldb/status.h>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace skald::store {

class WriteFailure {
 public:
  /// The end of a file, which is not on disk.
  struct Tail {
    std::uint64_t offset = 0;
    std::string bytes;
  };

  leveldb::Status status() const;
  /// Keeps `failure`, unless there has been an earlier one.
  void set(const leveldb::Status& failure);

  /// Adds `by` to the number of manual compactions that run.
  void count_compactions(int by);
  /// Returns false if LevelDB may be told of `failure`. Otherwise calls set().
  bool hide(const leveldb::Status& failure);

  /// Keeps bytes whose write was hidden. `offset` is the size of the file on disk.
  void keep(const std::string& path, std::uint64_t offset, std::string_view bytes);
  /// Null if the whole file is on disk. Requires: the file is closed.
  std::shared_ptr<const Tail> tail_of(const std::string& path) const;

 private:
  /// Beyond this, failures are no longer hidden. It is four times the largest memtable, so the
  /// flushes that may interrupt a compaction are over by then, and LevelDB can fail safely.
  static constexpr std::uint64_t kKeptBytesMax = 256 << 20;

  mutable std::mutex mutex_;
  leveldb::Status status_;
  int compactions_ = 0;
  std::map<std::string, std::shared_ptr<Tail>> tails_;
  std::uint64_t kept_bytes_ = 0;
};

}  // namespace skald::store
