// A file beside the log database that holds the number of a recently synced group commit. If the
// log ends before that commit, acknowledged writes have been lost, for example because a file was
// deleted or truncated.
//
// Its records are appended and synced now and then, not with each commit. So it names a commit that
// was durable, but perhaps not the last one.
#pragma once

#include "config/base/result.h"
#include "kv/store/file_system.h"

namespace skald::store {

class LastSynced {
 public:
  LastSynced(FileSystem& files, std::string path);
  ~LastSynced();
  LastSynced(const LastSynced&) = delete;
  LastSynced& operator=(const LastSynced&) = delete;

  /// Returns the highest commit number in the file. Fails if the file is missing or has no valid
  /// record.
  Result<std::uint64_t> read() const;
  /// Atomically replaces the file with a new one that holds only `sequence`.
  Status start(std::uint64_t sequence);
  /// Appends the commit number `sequence` to the file, and syncs it. Requires: start() has
  /// succeeded.
  Status note(std::uint64_t sequence);

  std::uint64_t noted() const { return noted_; }

 private:
  void close();

  FileSystem& files_;
  const std::string path_;
  std::size_t bytes_ = 0;
  int file_ = -1;
  std::uint64_t noted_ = 0;
};

}  // namespace skald::store
