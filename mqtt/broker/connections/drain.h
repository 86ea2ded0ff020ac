// The pace at which a loop asks its clients to leave while the node is drained, or stops.
//
// Pure. A part of the loop's broker, which chooses the clients and closes their connections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "mqtt/publication.h"

namespace skald::broker {

class Drain {
 public:
  /// The rate of a node that nobody drains.
  static constexpr std::uint32_t kOff = ~0U;

  /// `loops`: of the node. Each has about as many clients, and takes its part of the rate.
  explicit Drain(std::uint16_t loops) : loops_(loops) {}

  /// Clients a second that are to leave the node. 0: it takes no new ones, and the others may stay.
  void set(std::uint32_t rate, bool node_stops = false) {
    rate_ = rate;
    node_stops_ = node_stops;
  }
  /// For clients and the log.
  const char* why() const { return node_stops_ ? "the node stops" : "an operator drains the node"; }
  bool is_on() const { return rate_ != kOff; }

  /// How many clients of this loop are to leave now. To be called on every tick. After a standstill
  /// no more leave at once than in a second.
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
  bool node_stops_ = false;
  std::uint64_t owed_ = 0;  // clients, times 1000 and the number of loops
  mqtt::TimeMs last_ms_ = 0;
};

}  // namespace skald::broker
