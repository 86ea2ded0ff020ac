#include "tools/skald/files.h"

#include <sys/stat.h>

#include <cstring>
#include <filesystem>

#include "actors/process/new_file.h"
#include "config/file.h"

namespace skald::tools {

Status write_new(const std::string& path, const std::string& text, mode_t mode) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) return Error{path + ": " + std::strerror(errno)};
  const bool written = write(fd, text.data(), text.size()) == std::ssize(text) && fsync(fd) == 0;
  const int error = errno;
  close(fd);
  if (written) return {};
  unlink(path.c_str());
  return Error{path + ": " + std::strerror(error)};
}

Status replace_file(const std::string& path, const std::string& text, mode_t mode) {
  struct stat old{};
  const bool existed = stat(path.c_str(), &old) == 0;
  std::error_code error;
  const std::string target = std::filesystem::canonical(path, error);
  actors::NewFile file(error ? path : target);
  Status done = file.create();
  if (done) {
    done = existed ? file.share(old.st_uid, old.st_gid, old.st_mode & 0777)
                   : file.share(geteuid(), static_cast<gid_t>(-1), mode);
  }
  if (done) done = file.write(text);
  return done ? file.finish() : done;
}

Result<std::string> read_if_there(const std::string& path) {
  if (access(path.c_str(), F_OK) != 0 && errno == ENOENT) return std::string();
  return config::read_account_file(path);
}

}  // namespace skald::tools
