// Limits on the time that a client waits for its CONNACK.
//
// A temporary problem (a full login queue, a tenant at its limit, a failing disk) is never reported
// in a CONNACK, because common clients treat every error code as final. Reconnecting is expensive
// for small devices, so the broker keeps the connection open and retries the CONNECT every
// kTryAgainMs. It closes the connection after kKeptOutMs, before any common client would time out.
#pragma once

#include <algorithm>
#include <cstdint>

#include "config/options.h"

namespace skald::broker {

/// If a client's CONNECT still fails for a temporary reason after this time, the connection is
/// closed.
inline constexpr std::uint64_t kKeptOutMs = 5000;
inline constexpr std::uint64_t kTryAgainMs = 1000;

/// The longest that any client waits, even if its login is still queued.
inline std::uint64_t answer_time_ms(const config::MqttOptions& mqtt) {
  return std::max<std::uint64_t>(kKeptOutMs, mqtt.connect_timeout_ms);
}

}  // namespace skald::broker
