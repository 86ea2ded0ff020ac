#include "actors/process/new_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "kv/store/files.h"

namespace skald::actors {

NewFile::~NewFile() {
  if (file_ < 0) return;
  files_.close(file_);
  files_.remove(part_);
}

Status NewFile::create() {
  constexpr std::string_view kSuffix = ".part";
  part_ = path_ + ".XXXXXX" + std::string(kSuffix);
  file_ = mkostemps(part_.data(), static_cast<int>(kSuffix.size()), O_CLOEXEC);
  return file_ < 0 ? Status(store::io_error(path_, "create a file beside it", -errno)) : Status();
}

Status NewFile::write(std::string_view bytes) {
  const int failed = store::write_fully(files_, file_, bytes);
  bytes_ += bytes.size();
  return failed < 0 ? Status(store::io_error(path_, "write", failed)) : Status();
}

Status NewFile::share(uid_t user, gid_t group, mode_t mode) {
  constexpr auto kSameUser = static_cast<uid_t>(-1);
  if (fchown(file_, user, group) != 0 && fchown(file_, kSameUser, group) != 0) {
    mode &= ~static_cast<mode_t>(S_IRWXG);
  }
  return fchmod(file_, mode) != 0 ? Status(store::io_error(path_, "chmod", -errno)) : Status();
}

Status NewFile::finish() {
  if (const int failed = files_.sync(file_); failed < 0) {
    return store::io_error(path_, "sync", failed);
  }
  if (const int failed = files_.rename(part_, path_); failed < 0) {
    return store::io_error(path_, "rename", failed);
  }
  files_.close(std::exchange(file_, -1));
  const int failed = files_.sync_directory(store::directory_of(path_));
  return failed < 0 ? Status(store::io_error(path_, "sync directory", failed)) : Status();
}

}  // namespace skald::actors
