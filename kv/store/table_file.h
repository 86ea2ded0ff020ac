// Reads one of LevelDB's tables block by block (its doc/table_format.md).
//
// LevelDB's own reader does not tell which blocks it has skipped, ignores a damaged filter, and
// reads nothing without the index. For one thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "kv/store/file_system.h"
#include "kv/store/leveldb_coding.h"

namespace skald::store {

class TableFile {
 public:
  TableFile(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  ~TableFile() { release(); }
  TableFile(const TableFile&) = delete;
  TableFile& operator=(const TableFile&) = delete;

  /// Checks all checksums of the file. Errors name it.
  static Status verify(FileSystem& files, const std::string& path);

  /// Finds the data blocks by the index.
  Status open();
  /// If open() has failed, finds them by their checksums, up to the first bad one. Returns true if
  /// those are all.
  bool search();
  /// Closes the file until the next read.
  void release();

  const std::string& path() const { return path_; }
  std::size_t blocks() const { return blocks_.size(); }
  Status check(std::size_t block);
  /// In the order of their keys, and for each key the newest first.
  Result<std::vector<Version>> read(std::size_t block);
  /// The Bloom filter of the block's keys; empty if there is none, or it cannot be read.
  std::string filter_of(std::size_t block);

 private:
  struct Handle {
    std::uint64_t offset = 0;
    std::uint64_t size = 0;  ///< without the type and the checksum
  };
  using Entries = std::vector<std::pair<std::string, std::string>>;

  Error bad(std::uint64_t offset) const;
  Result<std::string> bytes_at(std::uint64_t offset, std::uint64_t size);
  Result<std::string> checked(Handle block);
  Result<Entries> entries(Handle block);
  Result<std::vector<Handle>> handles(Handle index);

  FileSystem& files_;
  const std::string path_;
  int file_ = -1;
  std::uint64_t size_ = 0;
  Handle meta_index_;
  std::vector<Handle> blocks_;
};

}  // namespace skald::store
