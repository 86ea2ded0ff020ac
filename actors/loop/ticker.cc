#include "actors/loop/ticker.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "actors/process/clock.h"
#include "actors/process/entropy.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

timespec timespec_of(std::uint64_t us) {
  return {static_cast<time_t>(us / 1'000'000), static_cast<long>(us % 1'000'000 * 1000)};
}

}  // namespace

std::uint64_t until_beat_us(std::uint64_t period_ms, std::uint64_t behind_ms) {
  static const std::uint64_t phase_us = random_u64() % 1'000'000;
  const std::uint64_t period_us = period_ms * 1000;
  return period_us - (Clock::monotonic_us() + phase_us - behind_ms * 1000) % period_us;
}

Ticker::Ticker(event_base* base, std::uint64_t period_ms, std::function<void()> tick)
    : fd_(timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC)),
      event_(event_new(base, fd_, EV_READ | EV_PERSIST, &Ticker::on_timer, this)),
      tick_(std::move(tick)),
      period_ms_(period_ms) {
  SKALD_ASSERT(fd_ >= 0 && event_ != nullptr && event_add(event_, nullptr) == 0);
  join_beat();
}

Ticker::~Ticker() {
  event_free(event_);
  close(fd_);
}

void Ticker::set_period(std::uint64_t period_ms) {
  if (std::exchange(period_ms_, period_ms) != period_ms) join_beat();
}

void Ticker::tick_within(std::uint64_t ms) {
  if (Clock::monotonic_us() + ms * 1000 < due_us_) arm(ms * 1000);
}

void Ticker::join_beat() {
  arm(until_beat_us(period_ms_));
  is_on_beat_ = true;
}

void Ticker::arm(std::uint64_t first_us) {
  is_on_beat_ = false;
  due_us_ = Clock::monotonic_us() + first_us;
  const itimerspec times{timespec_of(period_ms_ * 1000), timespec_of(first_us)};
  SKALD_ASSERT(timerfd_settime(fd_, 0, &times, nullptr) == 0);
}

void Ticker::on_timer(evutil_socket_t, short, void* self) noexcept {
  static_cast<Ticker*>(self)->expired();
}

void Ticker::expired() {
  std::uint64_t periods = 0;
  if (read(fd_, &periods, sizeof periods) != sizeof periods) return;  // the timer was re-armed
  const std::uint64_t now_us = Clock::monotonic_us();
  longest_delay_us_ = std::max(longest_delay_us_, now_us - std::min(now_us, due_us_));
  due_us_ += period_ms_ * 1000;
  if (periods > 1) {
    arm(period_ms_ * 1000);
  } else if (!is_on_beat_) {
    join_beat();
  }
  tick_();
}

}  // namespace skald::actors
