// A view of the real file system that keeps all changes in memory. LevelDB rewrites files when it
// opens a database; with this view, a data directory can be inspected and stay as it is.
#pragma once

#include <map>
#include <mutex>

#include "kv/store/file_system.h"

namespace skald::store {

/// Directories are neither made nor removed. Only files that were created here can be renamed.
class OverlayFileSystem final : public PosixFileSystem {
 public:
  ~OverlayFileSystem() override;

  int open_read(const std::string& path) override;
  int create(const std::string& path) override;
  int sync_directory(const std::string&) override { return 0; }
  int make_directory(const std::string&) override { return 0; }
  int rename(const std::string& from, const std::string& to) override;
  int remove(const std::string& path) override;
  int remove_directory(const std::string&) override { return 0; }
  bool exists(const std::string& path) override { return size(path) >= 0; }
  std::int64_t size(const std::string& path) override;
  int list(const std::string& path, std::vector<std::string>& names) override;
  /// Takes the real lock, if its file exists.
  int lock(const std::string& path) override;

 private:
  std::recursive_mutex mutex_;
  std::map<std::string, int> changed_;  // by path: a file in memory, or -ENOENT if it is removed
};

}  // namespace skald::store
