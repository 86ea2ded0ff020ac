// How commands change the files that a running node may read at any moment.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "config/base/result.h"

namespace skald::tools {

/// Writes a new file. Never overwrites an existing file, which may be the only copy of a CA's key.
Status write_new(const std::string& path, const std::string& text, mode_t mode);
/// Writes a file in one step, through any symbolic link. An existing file keeps its owner and mode,
/// because the node may run as another user.
Status replace_file(const std::string& path, const std::string& text, mode_t mode);
/// The text of a file; empty if it does not exist.
Result<std::string> read_if_there(const std::string& path);

/// Holds an advisory lock on a folder, so that concurrent runs of a command take turns. A lock on
/// a file would not help, because the file is replaced. The lock is also released if the process
/// ends.
class FolderLock {
 public:
  explicit FolderLock(const std::string& folder)
      : fd_(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
    do {
      held_ = fd_ >= 0 && flock(fd_, LOCK_EX) == 0;
    } while (!held_ && errno == EINTR);
  }
  ~FolderLock() {
    if (fd_ >= 0) close(fd_);
  }
  FolderLock(const FolderLock&) = delete;
  FolderLock& operator=(const FolderLock&) = delete;

  bool held() const { return held_; }

 private:
  int fd_;
  bool held_ = false;
};

}  // namespace skald::tools
