#include "actors/process/log_file.h"

#include <fcntl.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace skald::actors {

Result<std::shared_ptr<LogFile>> LogFile::open(const std::string& path) {
  auto file = open_file(path);
  if (!file) return file.error();
  return std::shared_ptr<LogFile>(new LogFile(path, std::move(*file)));
}

Result<LogFile::File> LogFile::open_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0640);
  std::FILE* file = fd < 0 ? nullptr : fdopen(fd, "a");
  if (file == nullptr) return Error{"[log] file: " + path + ": " + std::strerror(errno)};
  return File(file);
}

Status LogFile::reopen() {
  auto file = open_file(path_);
  if (!file) return file.error();
  const std::lock_guard lock(mutex_);
  file_ = std::move(*file);
  return {};
}

void LogFile::sink_it_(const spdlog::details::log_msg& message) {
  spdlog::memory_buf_t line;
  formatter_->format(message, line);
  if (std::fwrite(line.data(), 1, line.size(), file_.get()) != line.size()) ++lost_;
}

void LogFile::flush_() { std::fflush(file_.get()); }

}  // namespace skald::actors
