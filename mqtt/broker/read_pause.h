// Decides when a loop leaves its sockets unread for a moment.
//
// Even reading a publish costs a wake. So while a loop reads nothing but dense publishes that
// linger (linger.h), it *pauses* between reads, as network cards coalesce interrupts. Any other
// input ends the pauses for a while, so only an occasional client waits for one.
//
// A pure value, owned by the loop's broker.
#pragma once

#include <cstdint>

#include "mqtt/broker/linger.h"

namespace skald::broker {

class ReadPause {
 public:
  /// The setting `cluster.time_scale` does not apply, because no protocol depends on this time.
  static constexpr std::uint64_t kLongestUs = 1000;

  /// Reports other input than publishes that linger, or input that has led to output at once.
  void add_exchange() { has_exchange_ = true; }
  /// Call this at the end of each round, with the result of Linger::end_round().
  void end_round(std::uint64_t now_us, const Linger::Plan& plan);

  /// How long the loop may leave its sockets unread after that round.
  std::uint64_t us() const { return us_; }
  /// The number of pauses so far.
  std::uint64_t total() const { return total_; }

 private:
  bool has_exchange_ = false;             // in this round
  std::uint64_t attentive_until_us_ = 0;  // no pauses before this time
  std::uint64_t us_ = 0;
  std::uint64_t total_ = 0;
};

}  // namespace skald::broker
