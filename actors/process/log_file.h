// The destination of the log: a file (`log.file`), which can be reopened for log rotation, or
// standard error.
//
// Lines are gathered until flush(). Each write holds whole lines and appends, so they stay intact
// even if the file is open twice or another program truncates it. Lines that the disk refuses are
// lost and counted.
#pragma once

#include <spdlog/sinks/base_sink.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "config/base/result.h"

namespace skald::actors {

class LogFile final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  /// Opens the file, whose folder must exist. A missing file is created, readable by owner and
  /// group. An empty `path` means standard error.
  static Result<std::shared_ptr<LogFile>> open(const std::string& path);
  ~LogFile() override;

  /// Opens the same path again, for log rotation. If that fails, the old file stays in use.
  /// Thread-safe.
  Status reopen();
  std::uint64_t lost() const { return lost_.load(std::memory_order_relaxed); }

 private:
  LogFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
  static Result<int> open_file(const std::string& path);
  void sink_it_(const spdlog::details::log_msg& message) override;
  void flush_() override;

  const std::string path_;
  int fd_;             // guarded by mutex_
  std::string lines_;  // not yet written; guarded by mutex_
  std::atomic<std::uint64_t> lost_{0};
};

}  // namespace skald::actors
