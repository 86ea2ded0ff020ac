// Decides whether the wait for another node's answer has timed out.
//
// While a link is crowded, the answer may simply be on its way (P14). A client that is refused or
// closed then would send its message again, and crowd the link even more.
#pragma once

#include "kv/timing.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

inline constexpr mqtt::TimeMs kCrowdedGraceMs = 120'000;

inline bool is_overdue(const LoopState& loop, mqtt::TimeMs deadline_ms) {
  return loop.now_ms >= deadline_ms && (loop.now_ms >= deadline_ms + kCrowdedGraceMs ||
                                        loop.node.shared.delay_us({}) < timing::kCrowdedUs);
}

}  // namespace skald::broker
