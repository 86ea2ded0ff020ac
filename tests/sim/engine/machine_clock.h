// The two clocks of a simulated machine: its wall clock, and its time since boot. Both are right
// until they are set or made to drift. They go on while the machine's process is down.
#pragma once

#include <cstdint>

#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

class MachineClock {
 public:
  /// The true time at which a simulation starts, since 1970: 2030-09-18 22:13:20 UTC.
  static constexpr Micros kStartUs = 1'916'000'000ULL * kSecond;

  explicit MachineClock(const Scheduler& scheduler) : scheduler_(scheduler) {}

  /// Like CLOCK_BOOTTIME. It never goes back.
  Micros boot_us() const {
    const auto passed = static_cast<std::int64_t>(scheduler_.now() - since_);
    const std::int64_t gain = passed / kMillion * ppm_ + passed % kMillion * ppm_ / kMillion;
    return boot_then_ + static_cast<Micros>(passed + gain);
  }
  /// Like CLOCK_REALTIME, since 1970.
  Micros wall_us() const { return booted_ + boot_us(); }
  /// What a right wall clock shows.
  Micros true_us() const { return kStartUs + scheduler_.now(); }

  void set_wall(Micros us) { booted_ = us - boot_us(); }
  /// The time since boot jumps forwards, and the wall clock does not.
  void step_boot(Micros by) {
    boot_then_ += by;
    booted_ -= by;
  }
  /// From now on both clocks gain `ppm` microseconds a second. Requires: ppm > -1,000,000.
  void drift(std::int64_t ppm) {
    boot_then_ = boot_us();
    since_ = scheduler_.now();
    ppm_ = ppm;
  }

 private:
  static constexpr std::int64_t kMillion = 1'000'000;

  const Scheduler& scheduler_;
  Micros since_ = 0;          // the scheduler's time at the last change of the rate
  Micros boot_then_ = 0;      // boot_us() at that time
  Micros booted_ = kStartUs;  // wall_us() less boot_us(), modulo 2^64
  std::int64_t ppm_ = 0;
};

}  // namespace skald::sim
