// The simulator's scheduler. It runs events on one thread, in the order of their virtual time.
//
// Everything in a simulated world happens in an event. Events that are due in the same microsecond
// run in the order in which they were scheduled, so that a run depends on its seed alone.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "config/base/assert.h"

namespace skald::sim {

using Micros = std::uint64_t;

inline constexpr Micros kMillisecond = 1000;
inline constexpr Micros kSecond = 1000 * kMillisecond;

class Scheduler {
 public:
  using Action = std::function<void()>;

  Micros now() const { return now_; }
  std::uint64_t executed() const { return executed_; }

  void at(Micros time, Action action) {
    if (free_slots_.empty()) {
      free_slots_.push_back(actions_.size());
      actions_.emplace_back();
    }
    actions_[free_slots_.back()] = std::move(action);
    heap_.push_back({std::max(time, now_), next_sequence_++, free_slots_.back()});
    free_slots_.pop_back();
    std::push_heap(heap_.begin(), heap_.end(), std::greater());
  }
  void after(Micros delay, Action action) { at(now_ + delay, std::move(action)); }

  /// Runs the next event if it is due by `end`. Otherwise advances the time to `end`, and returns
  /// false.
  bool step(Micros end) {
    if (heap_.empty() || heap_.front().time > end) {
      now_ = std::max(now_, end);
      return false;
    }
    std::pop_heap(heap_.begin(), heap_.end(), std::greater());
    const Event event = heap_.back();
    heap_.pop_back();
    SKALD_ASSERT(event.time >= now_);
    now_ = event.time;
    ++executed_;
    const Action action = std::exchange(actions_[event.slot], nullptr);
    free_slots_.push_back(event.slot);
    action();
    return true;
  }

 private:
  struct Event {
    Micros time;
    std::uint64_t sequence;
    std::size_t slot;  // in actions_, so that the heap moves only plain numbers

    bool operator>(const Event& other) const {
      return time != other.time ? time > other.time : sequence > other.sequence;
    }
  };

  std::vector<Event> heap_;
  std::vector<Action> actions_;
  std::vector<std::size_t> free_slots_;
  Micros now_ = 0;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t executed_ = 0;
};

}  // namespace skald::sim
