// Finds the filters that match a topic name, without scanning all of them. The filters are the keys
// of a sorted map. Keys with a common prefix are neighbours, so the map can be walked like a trie.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/topic/topic.h"

namespace skald::topic {

/// Calls `visit` once for each entry of `filters` whose key, a topic filter, matches the topic
/// `name`. Requires: `name` is valid.
template <class Map, class Visit>
void for_each_matching(Map& filters, std::string_view name, Visit visit) {
  constexpr std::size_t kFew = 16;  // up to this size, scanning the whole map is faster
  if (filters.size() <= kFew) {
    for (auto& entry : filters) {
      if (matches(entry.first, name)) visit(entry);
    }
    return;
  }
  const auto look_up = [&](const std::string& filter) {
    const auto found = filters.find(filter);
    if (found != filters.end() && matches(filter, name)) visit(*found);
  };
  look_up("#");
  std::vector<std::string> prefixes{""};  // key prefixes that match the levels so far
  std::string_view rest = name;
  for (bool more = true; more && !prefixes.empty();) {
    const std::string_view level = next_level(rest, more);
    for (const std::string& parent : std::exchange(prefixes, {})) {
      for (const std::string_view step : {level, std::string_view("+")}) {
        std::string prefix = parent + std::string(step);
        if (!more) look_up(prefix);
        prefix += '/';
        const auto below = filters.lower_bound(prefix);
        if (below == filters.end() || !below->first.starts_with(prefix)) continue;
        look_up(prefix + '#');
        prefixes.push_back(std::move(prefix));
      }
    }
  }
}

}  // namespace skald::topic
