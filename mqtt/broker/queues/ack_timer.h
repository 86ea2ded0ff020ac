// Measures how long a consumer's oldest claim has been the same. It counts ticks, so a pause of the
// process does not count.
//
// A pure value, owned by the consumer.
#pragma once

#include <cstdint>
#include <utility>

#include "mqtt/broker/loop/timing_wheel.h"

namespace skald::broker {

class AckTimer {
 public:
  /// Call this on each tick. `oldest` is 0 if there is no claim.
  void tick(std::uint64_t oldest) {
    const bool is_same = std::exchange(claim_, oldest) == oldest;
    waited_ms_ = oldest != 0 && is_same ? waited_ms_ + TimingWheel::kTickMs : 0;
  }
  /// A `timeout_s` of 0 never expires.
  bool has_expired(std::uint32_t timeout_s) const {
    return timeout_s != 0 && waited_ms_ >= std::uint64_t{1000} * timeout_s;
  }

 private:
  std::uint64_t claim_ = 0;
  std::uint64_t waited_ms_ = 0;
};

}  // namespace skald::broker
