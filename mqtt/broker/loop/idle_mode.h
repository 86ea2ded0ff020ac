// Decides how often a loop ticks. After a second without a connection or any other work, it ticks
// at a longer period.
//
// A pure value, owned by the loop's broker.
#pragma once

#include <cstdint>
#include <utility>

#include "kv/timing.h"
#include "mqtt/broker/loop/timing_wheel.h"

namespace skald::broker {

class IdleMode {
 public:
  /// A multiple of the idle stores' period, so that they wake together.
  static constexpr std::uint64_t kTickMs = 600;
  static_assert(kTickMs % timing::kIdleNetworkMs == 0);

  /// `has_work`: something is under way whose deadline or retry depends on ticks.
  void tick(bool has_work) { quiet_ticks_ = has_work ? 0 : quiet_ticks_ + 1; }
  /// Reports work that has arrived between ticks.
  void end() { owes_tick_ |= std::exchange(quiet_ticks_, 0) >= kQuietTicks; }
  /// True once after idle mode has ended. The broker's parts read the time and the state of other
  /// nodes at ticks, so that round must tick before it sends anything.
  bool take_owed_tick() { return std::exchange(owes_tick_, false); }
  std::uint64_t tick_period_ms() const {
    return quiet_ticks_ < kQuietTicks ? TimingWheel::kTickMs : kTickMs;
  }

 private:
  static constexpr std::uint64_t kQuietTicks = 10;

  std::uint64_t quiet_ticks_ = 0;  // since the last work
  bool owes_tick_ = false;
};

}  // namespace skald::broker
