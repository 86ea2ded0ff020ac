// The difference between the wall clock and node time: when it counts as changed, what the data
// directory keeps of it, and the node time at a start (docs/internals/design.md, section 4).
//
// A pure value, one for each process. Times are in ms since 1970.
#pragma once

#include <cstdint>
#include <cstdlib>

#include "config/base/wall_time.h"
#include "mqtt/node/guards.h"

namespace skald::node {

class ClockDifference {
 public:
  /// Smaller changes are ignored, so that one stamp keeps its time of day.
  static constexpr std::int64_t kStepMs = 1000;

  /// `stored` comes from the data directory or a backup.
  explicit ClockDifference(WallTime stored = {}) : stored_(stored) {}

  /// The node time with which a process starts. A wall clock that was behind may have been set
  /// since, so that difference is not added: in doubt, things expire late.
  std::uint64_t at_start(std::uint64_t wall_ms) const {
    const bool applies = stored_.ahead_ms > 0 ? SKALD_GUARD(Guard::kSetClockRemembered)
                                              : !SKALD_GUARD(Guard::kLateInDoubt);
    return applies ? WallTime{-stored_.ahead_ms}.of(wall_ms) : wall_ms;
  }

  /// Takes a reading of both clocks. Returns true if wall_time() has changed.
  bool read(std::uint64_t wall_ms, std::uint64_t node_ms) {
    const auto ahead_ms = static_cast<std::int64_t>(wall_ms - node_ms);
    if (std::abs(ahead_ms - now_.ahead_ms) <= kStepMs) return false;
    now_.ahead_ms = std::abs(ahead_ms) <= kStepMs ? 0 : ahead_ms;
    return true;
  }
  WallTime wall_time() const { return now_; }

  /// True if wall_time() must be stored; call stored() when that has succeeded. Ask only once the
  /// node has a liveness epoch, because node time may still jump before.
  bool is_to_be_stored() const { return std::abs(now_.ahead_ms - stored_.ahead_ms) > kStepMs; }
  void stored() { stored_ = now_; }

 private:
  WallTime stored_;
  WallTime now_;
};

}  // namespace skald::node
