// The process of a simulated machine: what is scheduled in its name does not outlive it, and waits
// while it is paused.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

class Process {
 public:
  explicit Process(Scheduler& scheduler) : scheduler_(scheduler) {}

  /// Another process from now on, or none: what the one before still had to do is gone.
  void renew() {
    ++incarnation_;
    deferred_.clear();
    paused_until_ = 0;
  }
  std::uint64_t incarnation() const { return incarnation_; }
  bool paused() const { return scheduler_.now() < paused_until_; }

  void pause(Micros duration) {
    if (paused()) return;
    paused_until_ = scheduler_.now() + duration;
    scheduler_.at(paused_until_, mine([this] { wake(); }));
  }
  /// What came meanwhile is seen now, in its order, as by a process that was stopped.
  void wake() {
    paused_until_ = 0;
    while (!deferred_.empty()) {
      const std::function<void()> action = std::move(deferred_.front());
      deferred_.pop_front();
      action();
    }
  }

  /// `action` as something that this process does once awake, unless it has died by then.
  std::function<void()> mine(std::function<void()> action) {
    return [this, incarnation = incarnation_, action = std::move(action)] {
      if (incarnation != incarnation_) return;
      if (paused()) {
        deferred_.push_back(mine(action));
      } else {
        action();
      }
    };
  }

 private:
  Scheduler& scheduler_;
  std::uint64_t incarnation_ = 0;
  Micros paused_until_ = 0;
  std::deque<std::function<void()>> deferred_;
};

}  // namespace skald::sim
