// The log file (`log.file`). It can be reopened, to support log rotation.
//
// Opened for appending, so writes stay intact even if the file is open twice or another program
// truncates it. Lines that the disk refuses are lost and counted.
#pragma once

#include <spdlog/sinks/base_sink.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>

#include "config/base/result.h"

namespace skald::actors {

class LogFile final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  /// Opens the file, whose folder must exist. A missing file is created, readable by owner and
  /// group.
  static Result<std::shared_ptr<LogFile>> open(const std::string& path);

  /// Opens the same path again, for log rotation. If that fails, the old file stays in use.
  /// Thread-safe.
  Status reopen();
  std::uint64_t lost() const { return lost_.load(std::memory_order_relaxed); }

 private:
  struct Closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  using File = std::unique_ptr<std::FILE, Closer>;

  LogFile(std::string path, File file) : path_(std::move(path)), file_(std::move(file)) {}
  static Result<File> open_file(const std::string& path);
  void sink_it_(const spdlog::details::log_msg& message) override;
  void flush_() override;

  const std::string path_;
  File file_;  // guarded by mutex_
  std::atomic<std::uint64_t> lost_{0};
};

}  // namespace skald::actors
