// Detects devices with one client id that keep taking over from each other, such as a cloned image
// or a program with two connections. Each connection knows how many consecutive takeovers led to
// it, and from which addresses, so no table of client ids is needed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace skald::inbox {

/// The operator is warned after this many consecutive takeovers, once per series. A single takeover
/// is normal when a device changes its network.
inline constexpr std::uint16_t kTakeoverLoopTakeovers = 5;
/// A connection that lasts longer ends a series. Its device may just move between networks.
inline constexpr std::uint64_t kTakeoverLoopMs = 90'000;
/// Client libraries reconnect within this time, and devices sleep for longer.
inline constexpr std::uint64_t kReconnectMs = 3000;
/// A sentinel used in place of a takeover count. It means that the takeover has failed, because a
/// newer connection holds the session.
inline constexpr std::uint16_t kOvertaken = 0xFFFF;

/// Digests of the addresses of the three connections before a connection. They are equal on all
/// nodes.
struct Rivals {
  static constexpr unsigned kBits = 10;
  static constexpr std::uint32_t kMask = (1U << kBits) - 1;

  std::uint32_t digests = 0;  ///< the latest in the lowest bits

  /// Never 0.
  static constexpr std::uint32_t digest_of(std::string_view address) {
    std::uint32_t hash = 0;
    for (const char one : address) hash = hash * 31 + static_cast<unsigned char>(one);
    return 1 + hash % 1021;
  }
  /// 0 if it is unknown.
  constexpr std::uint32_t at(unsigned age) const { return digests >> (age * kBits) & kMask; }
  constexpr Rivals with(std::string_view address) const {
    return {digests << kBits | digest_of(address)};
  }
};

/// True if a connection from `address`, which is now taken over, looks like one side of a fight. It
/// has lived for `lasted_ms`, and has sent nothing in the last `silent_ms` of those.
constexpr bool is_in_fight(Rivals rivals, std::string_view address, std::uint64_t lasted_ms,
                           std::uint64_t silent_ms) {
  if (lasted_ms <= kReconnectMs) return true;
  if (lasted_ms > kTakeoverLoopMs) return false;
  const std::uint32_t own = Rivals::digest_of(address);
  // A device that sleeps without closing its connection takes over from itself, but only after a
  // silence. If it gets a new address each time, it does not return to an earlier one.
  if (own == rivals.at(0)) return 2 * silent_ms <= lasted_ms;
  return own == rivals.at(1) || own == rivals.at(2) || rivals.at(1) == 0;
}

/// Returns the number of consecutive takeovers, including this one, capped at
/// kTakeoverLoopTakeovers + 1. `before` is the displaced connection's count.
constexpr std::uint16_t takeovers_in_a_row(std::uint16_t before) {
  return static_cast<std::uint16_t>(std::min(before + 1, kTakeoverLoopTakeovers + 1));
}

}  // namespace skald::inbox
