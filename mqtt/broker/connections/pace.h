// Limits a client's bytes per second in one direction, if its tenant has a bandwidth limit.
//
// Pure. Unused bandwidth of the last second may be spent at once, so a client with little traffic
// never waits. The limit applies at the read or write itself: excess bytes wait in the socket, and
// TCP slows the sender.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace skald::broker {

class Pace {
 public:
  /// Returns the size limit for one read or write: at most one second's worth of bytes, to keep the
  /// following pause short. `rate` is in bytes per second; 0 means unlimited.
  static std::size_t at_once(std::size_t most, std::uint64_t rate) {
    return rate == 0 ? most : static_cast<std::size_t>(std::min<std::uint64_t>(most, rate));
  }
  /// Counts `bytes` as transferred. Returns true if further bytes have to wait until is_due().
  /// Requires: `rate` > 0.
  bool passed(std::size_t bytes, std::uint64_t rate, std::uint64_t now_ms) {
    const std::uint64_t now_us = now_ms * 1000;
    busy_until_us_ =
        std::max(busy_until_us_, now_us - std::min(now_us, kBurstUs)) + bytes * 1'000'000 / rate;
    return !is_due(now_ms);
  }
  bool is_due(std::uint64_t now_ms) const { return busy_until_us_ <= now_ms * 1000; }

 private:
  static constexpr std::uint64_t kBurstUs = 1'000'000;

  std::uint64_t busy_until_us_ = 0;
};

}  // namespace skald::broker
