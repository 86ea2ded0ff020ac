// Detects a stalled client: no ack comes, although its send window is full and messages are
// waiting, or although it holds messages of a group. Some small clients drop a packet that is too
// large for them and never acknowledge it; they look connected but receive nothing more.
//
// Each connection has one StallWatch, whose look() is called every kPeriodMs.
#pragma once

#include <cstdint>
#include <optional>

namespace skald::session {

class StallWatch {
 public:
  static constexpr std::uint64_t kPeriodMs = 10'000;
  // Number of periods without progress after which a client is stalled (one minute).
  static constexpr std::uint8_t kTurns = 6;

  /// Pass the result of Session::stalled_at(). Returns true once, when the stall is detected.
  bool look(std::optional<std::uint32_t> at) {
    if (!at || *at != at_ || turns_ == 0) {
      at_ = at.value_or(0);
      turns_ = at ? 1 : 0;
      return false;
    }
    if (turns_ > kTurns) return false;
    return ++turns_ > kTurns;
  }
  bool is_stalled() const { return turns_ > kTurns; }

 private:
  std::uint32_t at_ = 0;
  std::uint8_t turns_ = 0;  // consecutive checks without progress
};

}  // namespace skald::session
