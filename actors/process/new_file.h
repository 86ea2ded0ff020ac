// Writes a file under a temporary name, and renames it once it is complete.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "config/base/result.h"
#include "kv/store/file_system.h"

namespace skald::actors {

/// Until finish(), the file is next to `path` under a random name that ends with ".part". It is
/// created exclusively and with mode 0600, so no other user can redirect it with a link, or open it
/// beforehand. The destructor removes an unfinished file. Errors name the path.
class NewFile {
 public:
  explicit NewFile(std::string path) : path_(std::move(path)) {}
  ~NewFile();
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  /// Creates the temporary file. Call it before the other methods.
  Status create();
  Status write(std::string_view bytes);
  /// Sets the file's owner, group and mode. If we may not change the owner, the file stays ours. If
  /// we may not change the group, the group gets no permissions.
  Status share(uid_t user, gid_t group, mode_t mode);
  /// Syncs the file, and atomically renames it to `path`.
  Status finish();

  std::uint64_t bytes() const { return bytes_; }
  /// The name of the file until finish().
  const std::string& temporary_path() const { return part_; }

 private:
  store::PosixFileSystem files_;
  const std::string path_;
  std::string part_;
  int file_ = -1;
  std::uint64_t bytes_ = 0;
};

}  // namespace skald::actors
