// Node time (design.md section 4): the wall clock at startup plus the CLOCK_BOOTTIME elapsed since
// then.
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

namespace skald::actors {

class Clock {
 public:
  Clock();

  /// Advances node time to at least `us`, and returns the size of the jump in microseconds. Because
  /// time may jump, call this before serving any client.
  std::uint64_t not_before(std::uint64_t us);
  /// Sets node time back by the stored difference. Call it before other threads read the clock.
  void set_back(std::uint64_t us) {
    offset_us_ -= static_cast<std::int64_t>(us);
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

  /// Node time, in milliseconds since 1970.
  std::uint64_t now_ms() const;
  /// Node time, in microseconds since 1970.
  std::uint64_t now_us() const;
  /// The current wall clock, in milliseconds since 1970. Use it to compare with external time
  /// stamps.
  static std::uint64_t wall_ms();
  /// Converts a node time that leaves the process. ClockWatch keeps it current.
  static WallTime wall_time() { return {wall_ahead_ms_.load(std::memory_order_relaxed)}; }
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
  static inline std::uint64_t time_scale_ = 1;
  static inline std::atomic<std::int64_t> wall_ahead_ms_ = 0;
  bool is_set_back_ = false;
  std::mutex changing_;                  // serializes changes of the offset
  std::atomic<bool> settled_ = false;    // written under changing_
  std::atomic<std::int64_t> offset_us_;  // node time minus CLOCK_BOOTTIME
};

}  // namespace skald::actors
