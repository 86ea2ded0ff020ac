// Spaces a consumer's requests for claims that have not arrived. The pause doubles with each one.
//
// A pure value, owned by the consumer.
#pragma once

#include <algorithm>
#include <cstdint>

#include "kv/timing.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

class FetchBackoff {
 public:
  /// Returns true if a request may leave now, and then begins the next pause. delay_ms() returns
  /// the network's delay, which prolongs each pause. `scale` is `cluster.time_scale`.
  template <class Delay>
  bool try_fetch(mqtt::TimeMs now_ms, std::uint32_t scale, Delay delay_ms) {
    if (now_ms < until_ms_ || (until_ms_ != 0 && now_ms < until_ms_ + delay_ms() * scale))
      return false;
    pause_ms_ =
        std::clamp(2 * pause_ms_, timing::kFetchClaimsAgainMs, timing::kFetchClaimsAgainMaxMs);
    until_ms_ = now_ms + pause_ms_ * scale;
    return true;
  }
  /// Call this when the missing claims arrive.
  void reset() { until_ms_ = pause_ms_ = 0; }

 private:
  mqtt::TimeMs until_ms_ = 0;
  mqtt::TimeMs pause_ms_ = 0;
};

}  // namespace skald::broker
