// Tells a client that has stalled: its send window is full, messages wait behind it, and nothing
// moves. Some small clients drop a packet that is too large for them and never acknowledge it; they
// look connected and get nothing any more.
//
// Pure. One a connection, looked at every kPeriodMs.
#pragma once

#include <cstdint>
#include <optional>

namespace skald::session {

class StallWatch {
 public:
  static constexpr std::uint64_t kPeriodMs = 10'000;
  static constexpr std::uint8_t kTurns = 6;  // a minute

  /// `at`: Session::stalled_at(). True when the client has just turned out to be stalled.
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
  std::uint8_t turns_ = 0;  // in which it was found at the same place
};

}  // namespace skald::session
