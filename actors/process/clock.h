// Node time (design.md section 4): the wall clock at startup plus the CLOCK_BOOTTIME elapsed since
// then, as gossip/node_time.h corrects it.
//
// Node time ignores later jumps of the wall clock. It is adjusted in three cases before the node
// serves:
// * It is set back if the wall clock was ahead of it in the last run
//   (mqtt/node/clock_difference.h).
// * It is advanced to the newest stored time stamp, because a machine without a clock battery may
//   start in 1970.
// * It adopts the time of the nodes that already serve, because stored deadlines are based on their
//   time.
// The broker reads clocks only here.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "config/base/wall_time.h"
#include "gossip/node_time.h"

namespace skald::actors {

class Clock {
 public:
  Clock();

  /// Advances node time to at least `us`, and returns the size of the jump in microseconds. Because
  /// time may jump, call this before serving any client.
  std::uint64_t not_before(std::uint64_t us);
  /// Sets node time back by the stored difference. Call it before other threads read the clock.
  void set_back(std::uint64_t us) {
    take_over(now_us() - us);
    is_set_back_ = us > 0;
  }
  bool is_set_back() const { return is_set_back_; }
  /// Sets node time to `us`, forwards or backwards. Once settle() has been called, does nothing and
  /// returns false.
  bool take_over(std::uint64_t us);
  /// Called when this node begins to serve (starts a liveness epoch). From then on, node time only
  /// moves forward.
  void settle();
  bool is_settled() const { return settled_.load(std::memory_order_relaxed); }
  gossip::TimeReading reading() const;
  void steer(const gossip::Steering& steering);
  /// See gossip::NodeTime::unjudged_until_us().
  bool awaits_verdict() const {
    const std::uint64_t until_us = unjudged_until_us_.load(std::memory_order_acquire);
    return until_us != 0 && monotonic_us() < until_us;
  }

  /// Node time, in milliseconds since 1970.
  std::uint64_t now_ms() const;
  /// Node time, in microseconds since 1970.
  std::uint64_t now_us() const;
  /// The current wall clock, in milliseconds since 1970. Use it to compare with external time
  /// stamps.
  static std::uint64_t wall_ms();
  /// The time of day to show and to record: wall_ms(), unless most voters contradict it.
  std::uint64_t time_of_day_ms() const;
  /// Converts a node time that leaves the process, likewise. ClockWatch keeps it current.
  static WallTime wall_time() {
    const std::int64_t others_ms = others_ahead_ms_.load(std::memory_order_relaxed);
    return {others_ms != kOwnWall ? others_ms : wall_ahead_ms_.load(std::memory_order_relaxed)};
  }
  static void set_wall_time(WallTime wall) { wall_ahead_ms_ = wall.ahead_ms; }
  /// The wall time at which monotonic_us() was 0, in ms. It changes only when the clock is set.
  static std::uint64_t boot_ms();
  /// Microseconds of CLOCK_BOOTTIME.
  static std::uint64_t monotonic_us();
  /// Cluster time (kv/timing.h): monotonic_us() divided by time_scale().
  static std::uint64_t cluster_us() { return monotonic_us() / time_scale_; }
  static std::uint64_t time_scale() { return time_scale_; }
  /// Sets the factor by which cluster time runs slower than real time. Call it before any thread of
  /// the node runs.
  static void set_time_scale(std::uint64_t scale) { time_scale_ = scale; }

 private:
  static constexpr std::int64_t kOwnWall = INT64_MIN;

  /// Passes the state of time_ to the threads that read it. Requires: changing_ is locked.
  void publish() const;

  static inline std::atomic<std::int64_t> others_ahead_ms_ = kOwnWall;
  static inline std::uint64_t time_scale_ = 1;
  static inline std::atomic<std::int64_t> wall_ahead_ms_ = 0;
  bool is_set_back_ = false;
  mutable std::mutex changing_;
  mutable gossip::NodeTime time_;      // under changing_
  std::atomic<bool> settled_ = false;  // written under changing_
  // Copies from time_.
  mutable std::atomic<std::uint64_t> until_us_, floor_us_, unjudged_until_us_;
  mutable std::atomic<std::int64_t> offset_us_;
};

}  // namespace skald::actors
