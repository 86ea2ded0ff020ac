// A coroutine under virtual time, so that a scripted client can be written as sequential code.
//
//   Script live(World& world) { ...; co_await stage.pass(5 * kMillisecond); ... }
//
// A script starts at once, and runs until its first sleep. A sleeping script may be destroyed, but
// only if the scheduler runs no more events afterwards.
#pragma once

#include <coroutine>
#include <exception>
#include <utility>

#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

class Script {
 public:
  struct promise_type {
    Script get_return_object() {
      return Script(std::coroutine_handle<promise_type>::from_promise(*this));
    }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_always final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };

  Script(Script&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Script& operator=(Script&&) = delete;
  ~Script() {
    if (handle_) handle_.destroy();
  }

  bool is_done() const { return handle_.done(); }

 private:
  explicit Script(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

/// An awaitable that suspends a script for `duration` of virtual time.
struct Sleep {
  Scheduler& scheduler;
  Micros duration;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> handle) const {
    scheduler.after(duration, [handle] { handle.resume(); });
  }
  void await_resume() const noexcept {}
};

}  // namespace skald::sim
