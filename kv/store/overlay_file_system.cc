#include "kv/store/overlay_file_system.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "kv/store/files.h"

namespace skald::store {

OverlayFileSystem::~OverlayFileSystem() {
  for (const auto& [path, file] : changed_) remove(path);
}

int OverlayFileSystem::open_read(const std::string& path) {
  const std::lock_guard held(mutex_);
  const auto found = changed_.find(path);
  if (found == changed_.end()) return PosixFileSystem::open_read(path);
  if (found->second < 0) return found->second;
  const int file = ::fcntl(found->second, F_DUPFD_CLOEXEC, 0);
  return file < 0 ? -errno : file;
}

int OverlayFileSystem::create(const std::string& path) {
  const std::lock_guard held(mutex_);
  const int file = ::memfd_create("overlay", MFD_CLOEXEC);
  if (file < 0) return -errno;
  remove(path);
  changed_[path] = file;
  return open_read(path);  // a duplicate, which can write, too
}

int OverlayFileSystem::rename(const std::string& from, const std::string& to) {
  const std::lock_guard held(mutex_);
  if (!changed_.contains(from)) return -EROFS;
  remove(to);
  std::swap(changed_[from], changed_[to]);
  return 0;
}

int OverlayFileSystem::remove(const std::string& path) {
  const std::lock_guard held(mutex_);
  int& file = changed_.try_emplace(path, -ENOENT).first->second;
  if (file >= 0) close(std::exchange(file, -ENOENT));
  return 0;
}

std::int64_t OverlayFileSystem::size(const std::string& path) {
  const std::lock_guard held(mutex_);
  const auto found = changed_.find(path);
  if (found == changed_.end()) return PosixFileSystem::size(path);
  return found->second < 0 ? found->second : ::lseek(found->second, 0, SEEK_END);
}

int OverlayFileSystem::list(const std::string& path, std::vector<std::string>& names) {
  const std::lock_guard held(mutex_);
  const int listed = PosixFileSystem::list(path, names);
  std::erase_if(names, [&](const auto& name) { return changed_.contains(path + "/" + name); });
  for (const auto& [name, file] : changed_) {
    if (file >= 0 && directory_of(name) == path) names.push_back(name.substr(path.size() + 1));
  }
  return listed == -ENOENT ? 0 : listed;
}

int OverlayFileSystem::lock(const std::string& path) {
  return PosixFileSystem::exists(path) ? PosixFileSystem::lock(path) : create(path);
}

}  // namespace skald::store
