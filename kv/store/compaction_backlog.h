// Measures how far one database's compactions are behind its writes.
//
// Each table of level 0 spans nearly all keys. So LevelDB rewrites levels 0 and 1 in one piece, and
// needs as much free space as they hold. Writes that outrun it let both grow to many times their
// normal size. The backlog is that size while either level is due for a compaction, and else 0. It
// is reported to FileSystem::count_backlog(), in whole MiB.
//
// Owned by a Database. Thread-safe.
#pragma once

#include <cstdint>
#include <mutex>

#include "kv/store/file_system.h"

namespace leveldb {
class DB;
}

namespace skald::store {

class CompactionBacklog {
 public:
  explicit CompactionBacklog(FileSystem& files) : files_(files) {}

  /// Sets the database to measure. Pass null before it is closed.
  void watch(leveldb::DB* db);
  /// Call it when the tables may have changed. Requires: this thread does not hold LevelDB's lock.
  void measure();

 private:
  FileSystem& files_;
  std::mutex mutex_;  // guards the following
  leveldb::DB* db_ = nullptr;
  std::int64_t reported_ = 0;
};

}  // namespace skald::store
