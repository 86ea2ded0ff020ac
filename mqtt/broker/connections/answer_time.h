// How long a client waits for its CONNACK.
//
// A trouble that passes by itself (a full queue of logins, a full tenant, a disk that refuses) is
// never told in a CONNACK, because stock clients take every code for final. The client is tried
// again each second instead, and its connection closed only after a time that all stock clients
// wait: a close is dear to small devices.
#pragma once

#include <algorithm>
#include <cstdint>

#include "config/options.h"

namespace skald::broker {

/// From CONNECT on; then a client that is still kept out is closed.
inline constexpr std::uint64_t kKeptOutMs = 5000;
inline constexpr std::uint64_t kTryAgainMs = 1000;

/// The longest that any client waits, also one whose turn is still to come.
inline std::uint64_t answer_time_ms(const config::MqttOptions& mqtt) {
  return std::max<std::uint64_t>(kKeptOutMs, mqtt.connect_timeout_ms);
}

}  // namespace skald::broker
