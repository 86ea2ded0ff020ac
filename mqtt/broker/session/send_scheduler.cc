#include "mqtt/broker/session/send_scheduler.h"

#include <algorithm>
#include <bit>

namespace skald::session {

bool SendScheduler::has_turn(Source source, unsigned waiting, const Window& window) const {
  std::size_t own = window.open;
  for (const State& state : states_) own -= state.in_flight;
  const auto held = [&](Source one) { return one == Source::own ? own : in_flight(one); };
  if (held(source) * std::popcount(waiting | bit_of(source)) >= window.open + window.free)
    return false;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < kSources; ++i) {
    const auto other = static_cast<Source>(i);
    kept += (waiting & bit_of(other)) != 0 && held(other) == 0 &&
            of(other).last_turn < of(source).last_turn;
  }
  return window.free > kept;
}

bool SendScheduler::may_write(Source source, std::size_t output_bytes, std::size_t quantum_bytes) {
  State& state = of(source);
  if (state.quantum == 0) {
    state.ahead = output_bytes;
    state.quantum = quantum_bytes;
  }
  return state.ahead == 0;
}

void SendScheduler::drained(std::size_t bytes) {
  for (State& state : states_) state.ahead -= std::min(state.ahead, bytes);
}

}  // namespace skald::session
