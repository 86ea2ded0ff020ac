// The topics that only the broker publishes to. Other names with a `$`, such as `$aws/...`, are
// free.
#pragma once

#include <string_view>

#include "config/queues.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::topic {

/// Reserved only for tenants with `sparkplug`, whose births the broker retains there.
inline constexpr std::string_view kCertificates = "$sparkplug/certificates/";

inline bool is_reserved(std::string_view name) {
  return name.starts_with('$') && !name.starts_with(kBridgeStates) &&
         (name.starts_with("$SYS") || name.starts_with("$share") || name.starts_with("$CONTROL") ||
          name.starts_with(config::kDeadLetters) || is_stream(name));
}

}  // namespace skald::topic
