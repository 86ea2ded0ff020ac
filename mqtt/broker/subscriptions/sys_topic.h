// The broker's own topic tree, $SYS. It has no routes, and its values never enter a Raft log.
#pragma once

#include <string_view>

#include "config/filters.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

inline constexpr std::string_view kSysRoot = "$SYS";
/// True if the filter or topic is under $SYS and is served by the monitor. Bridge states and
/// presence topics are excluded, because they are routed like ordinary messages.
inline bool is_sys(std::string_view topic) {
  return topic.starts_with(kSysRoot) && (topic.size() == 4 || topic[4] == '/') &&
         !topic.starts_with(topic::kBridgeStates) && !config::names_presence(topic);
}

}  // namespace skald::broker
