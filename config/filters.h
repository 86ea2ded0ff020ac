// The check of topic filters in the configuration. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace skald::config {

/// The prefix of the topics that report clients' connects and disconnects
/// (docs/guides/presence.md). A filter or permission rule matches these topics only if it spells
/// out the prefix. For example, `$SYS/#` does not match them.
inline constexpr std::string_view kPresenceRoot = "$SYS/brokers/";
/// The start and the end of each problem are published there, too.
inline constexpr std::string_view kProblemsRoot = "$SYS/brokers/cluster/problems/";
constexpr bool names_presence(std::string_view text) { return text.starts_with(kPresenceRoot); }

/// Returns the reason why `filter` is not a valid topic filter, or an empty string if it is valid.
inline std::string filter_problem(const std::string& filter) {
  constexpr std::size_t kMaxFilterBytes = 65'535;
  if (filter.empty()) return "names no topic";
  if (filter.size() > kMaxFilterBytes) return "is too long";
  if (filter.starts_with("$share/") || filter.starts_with("$oshare/") ||
      filter.starts_with("$queue/"))
    return "cannot be a shared subscription";
  for (std::size_t begin = 0; begin <= filter.size();) {
    const std::size_t end = std::min(filter.find('/', begin), filter.size());
    const std::string_view level = std::string_view(filter).substr(begin, end - begin);
    const bool wild = level.find_first_of("+#") != std::string_view::npos;
    if (wild && level.size() > 1) return "has + or # beside other characters in a level";
    if (level == "#" && end != filter.size()) return "has # before its end";
    begin = end + 1;
  }
  return {};
}

}  // namespace skald::config
