// A file beside the log database that holds the number of the last synced group commit. If the log
// ends before that commit, acknowledged writes have been lost. Any other bad end is a torn write.
//
// Each commit appends its number before it is acknowledged, but the file is synced only now and
// then. So after a power cut it may name an earlier commit.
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
  /// Appends the commit number `sequence` to the file. Requires: start() has succeeded.
  Status note(std::uint64_t sequence);
  Status sync();

  /// The numbers that were noted since the last sync.
  std::uint64_t unsynced() const { return unsynced_; }
  /// True if all records in `content` are valid.
  static bool is_sound(std::string_view content);

 private:
  void close();

  FileSystem& files_;
  const std::string path_;
  std::size_t bytes_ = 0;
  int file_ = -1;
  std::uint64_t unsynced_ = 0;
};

}  // namespace skald::store
