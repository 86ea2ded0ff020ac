#include "gossip/link_flow.h"

#include <algorithm>

#include "kv/timing.h"

namespace skald::gossip {

LinkFlow::Call LinkFlow::sent(std::uint64_t bytes, std::uint64_t now_us) {
  under_way_ += bytes;
  return {bytes, now_us, under_way_, 2 * under_way_ >= window_};
}

void LinkFlow::confirmed(const Call& call, std::uint64_t now_us) {
  under_way_ -= call.bytes;
  const std::uint64_t took_us = now_us - call.sent_us;
  const std::uint64_t wanted_us = unloaded_us_ + timing::kLinkQueueUs;
  if (!call.is_pressing && took_us < wanted_us + timing::kIdleSilenceUs) return;
  // The link has carried `call.under_way` bytes in that time. The window at most doubles.
  const std::uint64_t fits = call.under_way * wanted_us / std::max(took_us, wanted_us / 2);
  window_ =
      std::clamp(took_us > wanted_us ? fits : std::max(fits, window_), kLeastWindow, kMostWindow);
}

void LinkFlow::pinged(std::uint64_t round_trip_us) {
  if (pings_ == 0) pings_us_.fill(round_trip_us);
  pings_us_[pings_++ % pings_us_.size()] = round_trip_us;
  // If the way has become longer, the window shrinks to its least, and the next ping counts.
  if (round_trip_us < unloaded_us_ || window_ == kLeastWindow || under_way_ <= kLeastWindow)
    unloaded_us_ = this->round_trip_us();
}

std::uint64_t LinkFlow::round_trip_us() const { return std::ranges::min(pings_us_); }

std::uint64_t LinkFlow::allowance_us() const {
  return std::min(2 * round_trip_us(), timing::kDistanceMaxUs);
}

void PeakDelay::add(std::uint64_t delay_us, std::uint64_t now_us) {
  if (delay_us < at(now_us)) return;
  peak_us_ = delay_us;
  until_us_ = now_us + 2 * delay_us;
}

}  // namespace skald::gossip
