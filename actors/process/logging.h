// The process's log: spdlog behind a bounded queue, written by its own thread.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors {

/// Sets up the log. Call it once, before any thread logs. Fails if the log file cannot be written.
/// `node` is the node's name, which JSON lines include. When the log's queue is full, the oldest
/// lines are dropped and counted.
Status start_logging(const config::LogOptions& options, std::string_view node);
/// Reopens the log file, which may have been moved away. If that fails, the log continues in the
/// old file and says so there.
void reopen_log();
/// Thread-safe.
void set_log_level(config::LogLevel level);
using LineLevel = config::LogLevel;
struct LineField {
  std::string_view name;
  std::string value;
};
/// Lines that were lost because the queue was full or the disk refused them.
std::uint64_t lines_dropped();
bool is_logged(LineLevel level);
/// Logs `text`. In JSON format, the line also has the kind and the fields.
void log_event(LineLevel level, std::string_view kind, std::string_view text,
               std::initializer_list<LineField> fields);
/// Logs an operator's command, regardless of the log level. Thread-safe.
void log_audit(std::string_view text);
/// Waits until the queued lines are written; call it before the process exits. Other threads may go
/// on logging. Returns false on timeout, for example if nobody reads the log's pipe. A thread then
/// hangs in the write, and the process can end only by std::_Exit or std::abort.
bool write_last_lines();

}  // namespace skald::actors
