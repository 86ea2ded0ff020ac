// Matches topics against filters. The checker has its own implementation, so that it cannot share a
// bug with the broker.
//
// Rules (MQTT 5.0): `#` matches all remaining levels and its parent [MQTT-4.7.1-1]. `+` matches one
// level [MQTT-4.7.1-2]. A leading wildcard matches no topic that starts with `$` [MQTT-4.7.2-1].
#pragma once

#include <string_view>

namespace skald::checker {

/// Requires: `filter` has no `$share/<group>/` prefix.
inline bool topic_matches(std::string_view filter, std::string_view topic) {
  if (!topic.empty() && topic[0] == '$' && !filter.empty() &&
      (filter[0] == '+' || filter[0] == '#')) {
    return false;
  }
  for (;;) {
    const std::size_t filter_end = filter.find('/');
    const std::string_view level = filter.substr(0, filter_end);
    if (level == "#") return true;
    const std::size_t topic_end = topic.find('/');
    if (level != "+" && level != topic.substr(0, topic_end)) return false;
    const bool filter_ends = filter_end == std::string_view::npos;
    if (topic_end == std::string_view::npos) {
      return filter_ends || filter.substr(filter_end + 1) == "#";
    }
    if (filter_ends) return false;
    filter.remove_prefix(filter_end + 1);
    topic.remove_prefix(topic_end + 1);
  }
}

inline constexpr std::string_view kOrderedShare = "$oshare/";

/// The group name of a shared subscription; empty if the filter is not shared.
inline std::string_view share_group(std::string_view filter) {
  if (!filter.starts_with("$share/") && !filter.starts_with(kOrderedShare)) return {};
  filter.remove_prefix(filter.find('/') + 1);
  const std::size_t slash = filter.find('/');
  return slash == std::string_view::npos ? std::string_view() : filter.substr(0, slash);
}

/// Strips the share prefix and group name from `filter`, if it has them.
inline std::string_view share_filter(std::string_view filter) {
  const std::string_view group = share_group(filter);
  return group.empty() ? filter : filter.substr(filter.find('/') + group.size() + 2);
}

}  // namespace skald::checker
