// The contents of the file CLOCK, which tells of the machine's clock. The rules are in
// mqtt/node/start_clock.h.
#pragma once

#include <cstdint>

namespace skald::store {

struct StoredClock {
  /// How far the wall clock was ahead of node time; negative if it was behind.
  std::int64_t ahead_ms = 0;
  /// The node time until which the clock is in doubt, because a start did not believe it.
  std::uint64_t doubt_until_ms = 0;
  /// How far node time was behind the wall clocks of the cluster: the upper median of `ahead_ms` on
  /// this node and those that it met. Never negative; 0 if it met none.
  std::int64_t lag_ms = 0;

  bool operator==(const StoredClock&) const = default;
};

}  // namespace skald::store
