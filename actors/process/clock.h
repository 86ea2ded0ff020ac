// Node time (design.md section 4): the wall clock at startup plus the CLOCK_BOOTTIME elapsed since
// then, as gossip/node_time.h corrects it.
//
// Node time ignores later jumps of the wall clock. Before the node stamps anything, ClockWatch sets
// it to the time of the cluster (mqtt/node/start_clock.h).
// The broker reads clocks only here.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>

#include "config/base/wall_time.h"
#include "gossip/hello.h"
#include "gossip/node_time.h"

namespace skald::actors {

class Clock {
 public:
  Clock();

  struct Heard {
    gossip::Hello hello;
    std::uint64_t monotonic_us = 0;  ///< at its arrival
  };

  /// Sets node time to `us`. After settle(), it only moves forwards.
  void set(std::uint64_t us);
  /// From now on the node may stamp commands, and other nodes may take its time.
  void settle() { settled_ = true; }
  bool is_settled() const { return settled_; }
  /// Sets what hellos tell of this start. Call it before other threads read the clock.
  void begin(std::int64_t stored_ahead_ms, bool is_trusted) {
    stored_ahead_ms_ = stored_ahead_ms;
    is_trusted_ = is_trusted;
  }
  /// Fills in the fields about clocks.
  void add_to(gossip::Hello& ours) const;
  /// Keeps the newest hello of each node for take_heard().
  void hear(const gossip::Hello& theirs);
  std::map<NodeId, Heard> take_heard();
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
  static bool is_contradicted() { return others_ahead_ms_ != kOwnWall; }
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
  std::int64_t stored_ahead_ms_ = 0;
  bool is_trusted_ = false;
  mutable std::mutex changing_;
  mutable gossip::NodeTime time_;  // under changing_
  std::map<NodeId, Heard> heard_;  // likewise
  std::atomic<bool> settled_ = false;
  // Copies from time_.
  mutable std::atomic<std::uint64_t> until_us_, floor_us_, unjudged_until_us_;
  mutable std::atomic<std::int64_t> offset_us_;
};

}  // namespace skald::actors
