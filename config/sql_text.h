// Finds the parts of SQL in which a placeholder or parameter does not count. Pure.
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>

namespace skald::config {

/// The length of the comment, or the quoted text or name, with which `sql` begins; 0 for neither.
constexpr std::size_t inert_length(std::string_view sql) {
  constexpr std::pair<std::string_view, std::string_view> kBrackets[] = {
      {"'", "'"}, {"\"", "\""}, {"`", "`"}, {"--", "\n"}, {"/*", "*/"}};
  for (const auto& [open, close] : kBrackets) {
    if (!sql.starts_with(open)) continue;
    const std::size_t end = sql.find(close, open.size());
    return end == sql.npos ? sql.size() : end + close.size();
  }
  return 0;
}

}  // namespace skald::config
