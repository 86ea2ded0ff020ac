#include "actors/process/clock.h"

#include <cstdlib>
#include <ctime>
#include <utility>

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

Clock::Clock() { set(static_cast<std::uint64_t>(wall_us())); }

std::uint64_t Clock::monotonic_us() { return static_cast<std::uint64_t>(read_us(CLOCK_BOOTTIME)); }

/// A reader loads in the opposite order. So its offset is at least as new as its span, and its
/// floor as its offset.
void Clock::publish() const {
  unjudged_until_us_ = time_.unjudged_until_us();
  floor_us_ = time_.span().floor_us;
  offset_us_ = time_.span().offset_us;
  until_us_ = time_.span().until_us;
  others_ahead_ms_ = time_.time_of_day().value_or(WallTime{kOwnWall}).ahead_ms;
}

std::uint64_t Clock::now_us() const {
  const std::uint64_t boot_us = monotonic_us();
  const gossip::NodeTime::Span span{until_us_, offset_us_, floor_us_};
  return boot_us < span.until_us ? span.at(boot_us) : reading().now_us;
}

gossip::TimeReading Clock::reading() const {
  const std::lock_guard lock(changing_);
  const gossip::TimeReading now = time_.reading(monotonic_us(), wall_ms(), settled_);
  publish();
  return now;
}

void Clock::steer(const gossip::Steering& steering) {
  const std::lock_guard lock(changing_);
  time_.steer(monotonic_us(), steering, time_scale_);
  publish();
}

void Clock::set(std::uint64_t us) {
  const std::lock_guard lock(changing_);
  settled_ ? void(time_.not_before(monotonic_us(), us)) : time_.set(monotonic_us(), us);
  publish();
}

void Clock::add_to(gossip::Hello& ours) const {
  ours.has_time = is_settled();  // first, because node time may be anything until it is true
  ours.clock_ms = now_ms();
  ours.wall_ms = wall_ms();
  ours.stored_ahead_ms = ours.has_time ? wall_ahead_ms_.load() : stored_ahead_ms_;
  ours.is_clock_trusted = is_trusted_;
}

void Clock::hear(const gossip::Hello& theirs) {
  if (theirs.clock_ms == 0) return;
  const std::lock_guard lock(changing_);
  heard_[theirs.node] = {theirs, monotonic_us()};
}

std::map<NodeId, Clock::Heard> Clock::take_heard() {
  const std::lock_guard lock(changing_);
  return std::exchange(heard_, {});
}

std::uint64_t Clock::now_ms() const { return now_us() / 1000; }

std::uint64_t Clock::wall_ms() { return static_cast<std::uint64_t>(wall_us()) / 1000; }

std::uint64_t Clock::time_of_day_ms() const {
  return others_ahead_ms_ == kOwnWall ? wall_ms() : wall_time().of(now_ms());
}

std::uint64_t Clock::boot_ms() {
  static std::atomic<std::int64_t> known_ms = 0;
  const std::int64_t read_ms = (wall_us() - read_us(CLOCK_BOOTTIME)) / 1000;
  if (std::abs(read_ms - known_ms) > 1000) known_ms = read_ms;
  return static_cast<std::uint64_t>(known_ms.load());
}

}  // namespace skald::actors
