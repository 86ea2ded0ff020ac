// Node time (design.md section 4): the wall clock at start plus CLOCK_BOOTTIME since.
//
// Later steps of the wall clock do not move it, and it never falls behind the newest stored time: a
// machine without a clock battery may start in 1970. A node that begins takes over the time of
// nodes that serve already, because deadlines in their ranges are of that time. The broker reads
// clocks only here.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

namespace skald::actors {

class Clock {
 public:
  Clock();

  /// Moves node time to at least `us`, and returns by how much it was behind, in microseconds. Call
  /// this before anyone is served, because node time may jump.
  std::uint64_t not_before(std::uint64_t us);
  /// Moves node time to `us`, forwards or backwards, as long as this node serves nobody. False: it
  /// is settled.
  bool take_over(std::uint64_t us);
  /// From now on node time only goes on: this node begins a liveness epoch.
  void settle();
  bool is_settled() const { return settled_.load(std::memory_order_relaxed); }

  /// Milliseconds since the epoch by node time.
  std::uint64_t now_ms() const;
  /// The same in microseconds.
  std::uint64_t now_us() const;
  /// Milliseconds since the epoch by the wall clock as it is now: for what others have dated.
  static std::uint64_t wall_ms();
  /// Microseconds of CLOCK_BOOTTIME.
  static std::uint64_t monotonic_us();
  /// Cluster time (kv/timing.h): that divided by time_scale().
  static std::uint64_t cluster_us() { return monotonic_us() / time_scale_; }
  static std::uint64_t time_scale() { return time_scale_; }
  /// Before any thread of a node runs.
  static void set_time_scale(std::uint64_t scale) { time_scale_ = scale; }

 private:
  static inline std::uint64_t time_scale_ = 1;
  std::mutex changing_;                  // of the offset
  std::atomic<bool> settled_ = false;    // written under changing_
  std::atomic<std::int64_t> offset_us_;  // wall clock minus boot time at start
};

}  // namespace skald::actors
