// A one-shot timer with microsecond precision that wakes a Loop, so that its on_round() runs.
// libevent's own timers are too coarse for that (ticker.h).
//
// Created and destroyed while its loop does not run.
#pragma once

#include <event2/event.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <cstdint>
#include <mutex>

#include "actors/process/clock.h"
#include "config/base/assert.h"

namespace skald::actors {

class Alarm {
 public:
  Alarm(event_base* base, event_callback_fn ring, void* argument)
      : fd_(timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC)),
        event_(event_new(base, fd_, EV_READ | EV_PERSIST | EV_ET, ring, argument)) {
    SKALD_ASSERT(fd_ >= 0 && event_ != nullptr && event_add(event_, nullptr) == 0);
  }
  ~Alarm() {
    event_free(event_);
    close(fd_);
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  /// Wakes the loop in `us` microseconds, unless a wake-up is pending that is not much later.
  /// Requires: us > 0. Thread-safe.
  void wake_within(std::uint64_t us) {
    constexpr std::uint64_t kSlackUs = 20;  // callers read their own clock a moment earlier
    const std::lock_guard lock(mutex_);
    const std::uint64_t now_us = Clock::monotonic_us();
    if (now_us < due_us_ && due_us_ <= now_us + us + kSlackUs) return;
    due_us_ = now_us + us;
    const itimerspec once{
        {}, {static_cast<long>(us / 1'000'000), static_cast<long>(us % 1'000'000 * 1000)}};
    SKALD_ASSERT(timerfd_settime(fd_, 0, &once, nullptr) == 0);
  }

 private:
  const int fd_;
  event* const event_;
  std::mutex mutex_;
  std::uint64_t due_us_ = 0;  // guarded by mutex_
};

}  // namespace skald::actors
