// Holds the measurements of a node's link to one other node. Times are those of
// kv/timing.h. Without a link, all is 0.
#pragma once

#include <cstdint>

namespace skald {

struct LinkState {
  std::uint64_t round_trip_us = 0;
  /// How long bulk frames have lately been under way, there and back. Add it to a timeout that
  /// repeats a frame or gives up its answer, so that nothing is repeated while it travels (P14).
  std::uint64_t delay_us = 0;
  // The caller's own bulk frames that have not left yet: their size, and the age of the oldest.
  std::uint64_t queued_bytes = 0;
  std::uint64_t queued_us = 0;
};

}  // namespace skald
