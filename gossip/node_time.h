// Node time, as a function of the time since boot (docs/internals/design.md, section 4).
//
// It follows the time since boot, with two exceptions:
// * A *jump* is a second or more in which no thread has read the time. The process may have stood
//   still, or its clock may be wrong; only the other voters can tell. So node time *holds the jump
//   back*, and goes on from where it was. The first reader notices it, so nobody stamps with it.
// * It takes corrections (balancers/cluster/clocks.h): at once if it is far behind, and otherwise
//   gradually. No correction sets it back.
//
// A pure value, one for each process. Times are in us, and `boot_us` is the time since boot.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "config/base/wall_time.h"

namespace skald::gossip {

struct TimeReading {
  std::uint64_t now_us = 0;   ///< node time
  std::uint64_t held_us = 0;  ///< the jumps that it holds back
  std::uint64_t steps = 0;    ///< counts its jumps and steps; each one voids older comparisons
  std::uint64_t wall_ms = 0;  ///< the machine's wall clock
  bool is_settled = false;    ///< the node has the time of its cluster
};

struct TimeCorrection {
  std::uint64_t steps = 0;  ///< of the reading on which it is based
  std::int64_t by_us = 0;   ///< replaces what remains of the last correction
  bool is_verdict = false;  ///< a majority of the voters has answered
  bool forgets = false;     ///< the rest of the held jumps will never count
};

/// The orders of a node's Cluster for its NodeTime. An absent field has not changed.
struct Steering {
  /// False if no other voters can judge a jump. It then counts as the gap at a start does.
  std::optional<bool> has_witnesses{};
  std::optional<TimeCorrection> correction{};
  /// The time of day of the other voters, while this node's wall clock is the odd one.
  std::optional<std::optional<WallTime>> time_of_day{};

  bool empty() const { return !has_witnesses && !correction && !time_of_day; }
};

class NodeTime {
 public:
  /// Node time for a short while, so that threads can read it without a lock.
  struct Span {
    std::uint64_t until_us = 0;  ///< from this time since boot on, call read()
    std::int64_t offset_us = 0;
    std::uint64_t floor_us = 0;  ///< time stands here while a correction takes some of it back

    std::uint64_t at(std::uint64_t boot_us) const {
      return std::max(boot_us + static_cast<std::uint64_t>(offset_us), floor_us);
    }
  };

  /// Gives node time a new value, which may be earlier. Requires: the node does not serve.
  void set(std::uint64_t boot_us, std::uint64_t node_us);
  /// Advances node time to at least `node_us`, and returns the size of that step.
  std::uint64_t not_before(std::uint64_t boot_us, std::uint64_t node_us);
  /// In a cluster, call it several times a second (times `time_scale`).
  std::uint64_t read(std::uint64_t boot_us);
  TimeReading reading(std::uint64_t boot_us, std::uint64_t wall_ms, bool is_settled) {
    return {read(boot_us), held_us_, steps_, wall_ms, is_settled};
  }
  void steer(std::uint64_t boot_us, const Steering& steering, std::uint64_t time_scale);

  const Span& span() const { return span_; }
  /// Until this time since boot, a jump awaits its verdict. Node time may be far behind, so the
  /// node must act as if it had no lease: otherwise its deadlines would come early.
  std::uint64_t unjudged_until_us() const { return unjudged_until_us_; }
  /// See Steering.
  const std::optional<WallTime>& time_of_day() const { return time_of_day_; }

 private:
  void step(std::uint64_t by_us);
  void correct(const TimeCorrection& correction);

  Span span_;
  std::int64_t owed_us_ = 0;  // the rest of a gradual correction
  std::uint64_t held_us_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t unjudged_until_us_ = 0;
  std::uint64_t time_scale_ = 1;
  bool has_witnesses_ = false;
  std::optional<WallTime> time_of_day_;
};

}  // namespace skald::gossip
