// Detects devices with one client id that keep taking over from each other, such as a cloned image
// or a program with two connections. Each connection knows how many consecutive takeovers led to
// it, so no table of client ids is needed.
#pragma once

#include <algorithm>
#include <cstdint>

namespace skald::inbox {

/// The operator is warned after this many consecutive takeovers, once per series. A single takeover
/// is normal when a device changes its network.
inline constexpr std::uint16_t kTakeoverLoopTakeovers = 5;
inline constexpr std::uint64_t kTakeoverLoopUs = 10'000'000;
/// A sentinel used in place of a takeover count. It means that the takeover has failed, because a
/// newer connection holds the session.
inline constexpr std::uint16_t kOvertaken = 0xFFFF;

/// Returns the number of consecutive takeovers, including this one, capped at
/// kTakeoverLoopTakeovers + 1. `before` is the displaced connection's count, and `lasted_us` is how
/// long that connection lived.
constexpr std::uint16_t takeovers_in_a_row(std::uint16_t before, std::uint64_t lasted_us) {
  if (lasted_us > kTakeoverLoopUs) return 1;
  return static_cast<std::uint16_t>(std::min(before + 1, kTakeoverLoopTakeovers + 1));
}

}  // namespace skald::inbox
