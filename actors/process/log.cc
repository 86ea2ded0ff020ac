#include "actors/process/log.h"

#include <spdlog/spdlog.h>

namespace skald::actors {

void log_formatted(Notice::Level level, fmt::string_view format, fmt::format_args arguments) {
  using Level = Notice::Level;
  const auto theirs = level == Level::info      ? spdlog::level::info
                      : level == Level::warning ? spdlog::level::warn
                      : level == Level::error   ? spdlog::level::err
                                                : spdlog::level::critical;
  if (spdlog::should_log(theirs)) spdlog::log(theirs, fmt::vformat(format, arguments));
}

}  // namespace skald::actors
