// The periodic timer of an actor on a Loop.
//
// All tickers of a process are aligned to a common time grid, the beat, so periods of 50, 100 and
// 200 ms fire together. A CPU core that has slept has cold caches, so waking several threads
// together is cheaper than waking each alone. The grid's phase is random, so that nodes do not
// begin elections in step (Raft 5.2).
//
// Each ticker has its own timerfd. libevent's default timers use a clock with 4 ms resolution, and
// wake a loop up to four times per tick; its precise timers cost a system call in every round.
//
// Created, used and destroyed on the thread of its loop.
#pragma once

#include <event2/event.h>

#include <cstdint>
#include <functional>

namespace skald::actors {

/// Returns the microseconds, always more than 0, until the next tick of a Ticker with `period_ms`.
/// This lets a thread without a Loop wake together with the tickers. `behind_ms` shifts all ticks
/// by that time.
std::uint64_t until_beat_us(std::uint64_t period_ms, std::uint64_t behind_ms = 0);

class Ticker {
 public:
  /// Calls `tick`, which must not throw, every `period_ms`. Ticks that a busy loop misses are
  /// skipped. The loop then gets a whole period to read its input before the next tick.
  Ticker(event_base* base, std::uint64_t period_ms, std::function<void()> tick);
  ~Ticker();
  Ticker(const Ticker&) = delete;
  Ticker& operator=(const Ticker&) = delete;

  /// Changes the period. The next tick is aligned to the process-wide time grid.
  void set_period(std::uint64_t period_ms);
  /// Makes the next tick come within `ms`, even if that is off the process-wide time grid.
  /// Requires: ms > 0.
  void tick_within(std::uint64_t ms);
  /// The longest delay of any tick so far.
  std::uint64_t longest_delay_us() const { return longest_delay_us_; }

 private:
  static void on_timer(evutil_socket_t fd, short what, void* self) noexcept;
  void expired();
  void arm(std::uint64_t first_us);
  void join_beat();

  const int fd_;
  event* const event_;
  const std::function<void()> tick_;
  std::uint64_t period_ms_;
  bool is_on_beat_ = false;
  std::uint64_t due_us_ = 0;  // time of the next tick, by Clock::monotonic_us()
  std::uint64_t longest_delay_us_ = 0;
};

}  // namespace skald::actors
