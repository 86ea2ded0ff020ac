// Reads the tables and blob files of one database by their paths, and keeps only the most recently
// used ones open. So the database needs a fixed number of file descriptors, however many files it
// has, and however many of them its iterators hold.
//
// Owned by a Database. Thread-safe. A file that is being read stays open, also beyond the limit.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "kv/store/file_system.h"

namespace leveldb {
class Cache;
}

namespace skald::store {

class OpenFiles {
 public:
  /// The limit is rounded up to a multiple of this, because the cache has as many shards.
  static constexpr std::size_t kLeast = 16;

  OpenFiles(FileSystem& files, std::size_t most);
  ~OpenFiles();

  /// Like read_fully() in files.h; it also fails if the file cannot be opened.
  std::int64_t read(const std::string& path, std::uint64_t offset, std::span<char> into);
  /// Call it before the file is removed or replaced.
  void close(const std::string& path);
  void close_all();

 private:
  FileSystem& files_;
  const std::unique_ptr<leveldb::Cache> open_;
};

}  // namespace skald::store
