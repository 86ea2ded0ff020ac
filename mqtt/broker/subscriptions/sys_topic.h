// The broker's own tree of topics, $SYS: no route leads there, and no log hears of it.
#pragma once

#include <string_view>

#include "config/filters.h"
#include "mqtt/topic/topic.h"

namespace skald::broker {

inline constexpr std::string_view kSysRoot = "$SYS";
/// A filter, or a topic, of the broker's own tree.
inline bool is_sys(std::string_view topic) {
  return topic.starts_with(kSysRoot) && (topic.size() == 4 || topic[4] == '/') &&
         !topic.starts_with(topic::kBridgeStates) && !config::names_presence(topic);
}

}  // namespace skald::broker
