#include "actors/process/clock.h"

#include <cstdlib>
#include <ctime>

#include "config/base/fail_point.h"

namespace skald::actors {

namespace {

std::int64_t read_us(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return static_cast<std::int64_t>(now.tv_sec) * 1'000'000 + now.tv_nsec / 1000;
}

std::int64_t wall_us() {
  return read_us(CLOCK_REALTIME) + std::int64_t{fail_point(FailPoint::clock_ms)} * 1000;
}

}  // namespace

Clock::Clock() : offset_us_(wall_us() - read_us(CLOCK_BOOTTIME)) {}

std::uint64_t Clock::monotonic_us() { return static_cast<std::uint64_t>(read_us(CLOCK_BOOTTIME)); }

std::uint64_t Clock::now_us() const {
  return static_cast<std::uint64_t>(read_us(CLOCK_BOOTTIME) +
                                    offset_us_.load(std::memory_order_relaxed));
}

std::uint64_t Clock::not_before(std::uint64_t us) {
  const std::lock_guard lock(changing_);
  const std::uint64_t now = now_us();
  if (now >= us) return 0;
  offset_us_.fetch_add(static_cast<std::int64_t>(us - now), std::memory_order_relaxed);
  return us - now;
}

bool Clock::take_over(std::uint64_t us) {
  const std::lock_guard lock(changing_);
  if (settled_) return false;
  offset_us_.store(static_cast<std::int64_t>(us) - read_us(CLOCK_BOOTTIME),
                   std::memory_order_relaxed);
  return true;
}

void Clock::settle() {
  const std::lock_guard lock(changing_);
  settled_ = true;
}

std::uint64_t Clock::now_ms() const { return now_us() / 1000; }

std::uint64_t Clock::wall_ms() { return static_cast<std::uint64_t>(wall_us()) / 1000; }

std::uint64_t Clock::boot_ms() {
  static std::atomic<std::int64_t> known_ms = 0;
  const std::int64_t read_ms = (wall_us() - read_us(CLOCK_BOOTTIME)) / 1000;
  if (std::abs(read_ms - known_ms) > 1000) known_ms = read_ms;
  return static_cast<std::uint64_t>(known_ms.load());
}

}  // namespace skald::actors
