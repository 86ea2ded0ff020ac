// Decides when gathered work moves on towards its commit (design.md section 3).
//
// A commit wakes about a dozen threads and writes whole pages, whether it has one message or fifty.
// So there are two rules:
//  1. Work leaves at most once in each interval of a grid of node time. After an interval without
//     work it therefore leaves at once. So does a full batch.
//  2. Nothing waits while only a handful of connections have given work in the last second. A lone
//     client that awaits each ack keeps its speed.
//
// Each stage of the way has one of these objects. All use the same grid, and earlier stages are a
// little ahead, so the work of all loops and nodes meets in one commit. Clocks that differ cost
// time, never safety.
//
// A pure value.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "kv/range/requests.h"

namespace skald::route {

class CommitInterval {
 public:
  /// The value is how far a stage is ahead of the leader, in twentieths of the interval. A
  /// forwarded request has to cross the network in that time.
  enum class Stage : std::uint8_t { leader = 0, loop_alone = 1, forwarder = 4, loop = 5 };

  static constexpr int kHandful = 8;
  /// From this size on, the messages of a batch cost more than its commit.
  static constexpr std::size_t kFullBytes = 16 << 10;

  /// An `interval_us` of 0 holds nothing.
  CommitInterval(std::uint64_t interval_us, Stage stage)
      : interval_us_(interval_us), lead_us_(interval_us * static_cast<std::uint64_t>(stage) / 20) {}

  /// Counts a connection, by any number that identifies it.
  void count(std::uint64_t connection) {
    senders_ |= range::Senders{1} << (connection * 0x9E3779B97F4A7C15 >> 59);
  }
  /// Reports work that waits here. `senders` are the connections that an earlier stage has counted.
  void add(std::size_t bytes, range::Senders senders = 0) {
    bytes_ += bytes + 1;
    senders_ |= senders;
  }
  /// True from add() until the work may leave.
  bool holds() const { return bytes_ > 0; }
  /// The connections of the last second, for the next stage.
  range::Senders senders() const { return senders_ | earlier_; }

  /// Returns 0 if the work leaves now, or if there is none. Otherwise returns the time until it
  /// may. `now_us` is node time.
  std::uint64_t release(std::uint64_t now_us) {
    if (!holds() || interval_us_ == 0) return bytes_ = 0;
    if (const std::uint64_t us = wait_us(now_us); us > 0 && bytes_ < kFullBytes) return us;
    turn_ = (now_us + lead_us_) / interval_us_;
    forget(now_us / kHalfSecondUs);
    return bytes_ = 0;
  }
  /// The time and the bytes up to which release() would hold any further work. A shell need not
  /// wake this stage for that.
  struct Gathering {
    std::uint64_t us = 0;
    std::size_t bytes = 0;
  };
  /// Returns nullopt if the stage has had no work for a second.
  std::optional<Gathering> gathering(std::uint64_t now_us) const {
    if (interval_us_ == 0) return Gathering{};
    if (now_us / kHalfSecondUs > half_ + 1) return std::nullopt;
    return Gathering{wait_us(now_us), kFullBytes - std::min(bytes_, kFullBytes)};
  }
  /// Lets the work leave out of turn.
  void flush() { bytes_ = 0; }

 private:
  static constexpr std::uint64_t kHalfSecondUs = 500'000;

  std::uint64_t wait_us(std::uint64_t now_us) const {
    const std::uint64_t turn = (now_us + lead_us_) / interval_us_;
    const bool is_crowd = std::popcount(senders()) > kHandful;
    return turn == turn_ && is_crowd ? (turn + 1) * interval_us_ - lead_us_ - now_us : 0;
  }
  void forget(std::uint64_t half) {
    const std::uint64_t before = std::exchange(half_, half);
    if (half == before) return;
    earlier_ = half == before + 1 ? senders_ : 0;
    senders_ = 0;
  }

  std::uint64_t interval_us_;
  std::uint64_t lead_us_;
  std::size_t bytes_ = 0;
  std::uint64_t turn_ = 0;      // the interval in which work last left
  std::uint64_t half_ = 0;      // the half second in which work last left
  range::Senders senders_ = 0;  // counted in that half second
  range::Senders earlier_ = 0;  // counted in the one before
};

}  // namespace skald::route
