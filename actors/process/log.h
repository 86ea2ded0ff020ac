// Writes lines to the process's log (logging.h). Any thread may call these functions.
//
// Use them instead of spdlog's, whose templates compile all of fmt again in each unit.
#pragma once

#include <fmt/core.h>

#include "config/base/notice.h"

namespace skald::actors {

void log_formatted(Notice::Level level, fmt::string_view format, fmt::format_args arguments);

inline void log_notice(const Notice& notice) {
  log_formatted(notice.level, "{}", fmt::make_format_args(notice.text));
}

template <class... Arguments>
void log_info(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  log_formatted(Notice::Level::info, format, fmt::make_format_args(arguments...));
}
template <class... Arguments>
void log_warning(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  log_formatted(Notice::Level::warning, format, fmt::make_format_args(arguments...));
}
template <class... Arguments>
void log_error(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  log_formatted(Notice::Level::error, format, fmt::make_format_args(arguments...));
}
template <class... Arguments>
void log_critical(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  log_formatted(Notice::Level::critical, format, fmt::make_format_args(arguments...));
}

}  // namespace skald::actors
