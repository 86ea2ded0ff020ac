// The pace at which a loop asks its clients to leave while the node is drained, or stops.
//
// Pure. A part of the loop's broker. Evacuation chooses the clients and closes their connections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "mqtt/protocol/publication.h"

namespace skald::broker {

/// The result of a rebalancing on one loop.
struct MovedClients {
  std::size_t closed = 0;
  std::size_t left = 0;  ///< those that could still be moved
};

class Drain {
 public:
  /// The value of `rate` that turns draining off.
  static constexpr std::uint32_t kOff = ~0U;

  enum class Cause : std::uint8_t { command, stop, disk };

  /// `loops` is the number of loops on the node. Each loop gets an equal share of the rate, because
  /// all have about the same number of clients.
  explicit Drain(std::uint16_t loops) : loops_(loops) {}

  /// `rate`: how many clients per second must leave the node. With 0, the node takes no new
  /// clients, but connected ones may stay.
  void set(std::uint32_t rate, Cause cause = Cause::command) {
    rate_ = rate;
    cause_ = cause;
  }
  /// Returns the reason for disconnecting, as text for clients and for the log.
  const char* why() const {
    return cause_ == Cause::stop   ? "the node stops"
           : cause_ == Cause::disk ? "the node's disk is bad"
                                   : "an operator drains the node";
  }
  bool is_on() const { return rate_ != kOff; }

  /// Returns the number of this loop's clients that must leave now. Call it on every tick. After a
  /// pause of the process, it returns at most one second's worth.
  std::size_t due(mqtt::TimeMs now_ms) {
    const std::uint64_t passed_ms =
        std::min<std::uint64_t>(now_ms - std::min(now_ms, last_ms_), kMsPerS);
    last_ms_ = now_ms;
    if (!is_on()) return owed_ = 0;
    owed_ += passed_ms * rate_;
    const std::uint64_t one = kMsPerS * loops_;
    return std::exchange(owed_, owed_ % one) / one;
  }

 private:
  static constexpr std::uint64_t kMsPerS = 1000;

  const std::uint64_t loops_;
  std::uint32_t rate_ = kOff;
  Cause cause_ = Cause::command;
  // The fraction of a client that due() carries over to its next call. One whole client is 1000 *
  // loops_.
  std::uint64_t owed_ = 0;
  mqtt::TimeMs last_ms_ = 0;
};

}  // namespace skald::broker
