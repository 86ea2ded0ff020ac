// Tests whether one topic filter covers another, and whether two filters match a common topic.
//
// Pure. Both filters are valid and without $share/. Wildcards at the first level do not reach
// topics that begin with `$` [MQTT-4.7.2-1].
#pragma once

#include <string_view>
#include <utility>

namespace skald::auth {

/// True if `wide` matches every topic that `narrow` matches.
bool covers(std::string_view wide, std::string_view narrow);
/// True if some topic matches both.
bool overlaps(std::string_view a, std::string_view b);
/// Splits a subscription or a rule into its group or stream, if it names one, and such a filter. A
/// missing filter is `#`.
std::pair<std::string_view, std::string_view> group_and_filter(std::string_view shared);

}  // namespace skald::auth
