#include "actors/process/log_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <string_view>

namespace skald::actors {

Result<std::shared_ptr<LogFile>> LogFile::open(const std::string& path) {
  const Result<int> fd = open_file(path);
  SKALD_RETURN_IF_ERROR(fd);
  return std::shared_ptr<LogFile>(new LogFile(path, *fd));
}

LogFile::~LogFile() {
  flush_();
  if (!path_.empty()) close(fd_);
}

Result<int> LogFile::open_file(const std::string& path) {
  if (path.empty()) return STDERR_FILENO;
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0640);
  if (fd < 0) return Error{"[log] file: " + path + ": " + std::strerror(errno)};
  return fd;
}

Status LogFile::reopen() {
  if (path_.empty()) return {};
  const Result<int> fd = open_file(path_);
  SKALD_RETURN_IF_ERROR(fd);
  const std::lock_guard lock(mutex_);
  flush_();
  close(std::exchange(fd_, *fd));
  return {};
}

void LogFile::sink_it_(const spdlog::details::log_msg& message) {
  spdlog::memory_buf_t line;
  formatter_->format(message, line);
  // A pipe may mix a longer write with those of other processes.
  if (lines_.size() + line.size() > PIPE_BUF) flush_();
  lines_.append(line.data(), line.size());
}

void LogFile::flush_() {
  std::string_view rest = lines_;
  while (!rest.empty()) {
    const ssize_t written = write(fd_, rest.data(), rest.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) break;
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  lost_ += static_cast<std::uint64_t>(std::ranges::count(rest, '\n'));
  lines_.clear();
  if (lines_.capacity() > 2 * PIPE_BUF) lines_.shrink_to_fit();
}

}  // namespace skald::actors
