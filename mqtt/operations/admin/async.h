// Async<T>: a coroutine that gives a T or fails with an Error, for operations of several steps.
//
// `co_await` of an Async, a Result or a Status gives its value. If that has failed, the awaiting
// coroutine fails with the same error. attempt() keeps it going.
//
// A coroutine starts when it is called, and ends with its Async. Await it in the expression that
// calls it, so that its arguments outlive it. It has no thread and no clock of its own.
#pragma once

#include <concepts>
#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "config/base/result.h"

namespace skald::admin {

/// Without a T, end it with `co_return {}`.
template <class T = std::monostate>
class [[nodiscard]] Async {
 public:
  struct promise_type {
    struct Last : std::suspend_always {
      void await_suspend(std::coroutine_handle<promise_type> self) noexcept {
        self.promise().end();
      }
    };

    promise_type() = default;  // an aggregate would be made from the coroutine's arguments
    Async get_return_object() { return Async(*this); }
    std::suspend_never initial_suspend() { return {}; }
    Last final_suspend() noexcept { return {}; }
    void return_value(T value) { outcome.emplace(std::move(value)); }
    void return_value(std::same_as<Error> auto error) { outcome.emplace(std::move(error)); }
    void unhandled_exception() { std::terminate(); }
    /// The caller goes on, and may destroy this object.
    void end() {
      if (const auto next = std::exchange(caller, nullptr)) next();
    }

    std::optional<Result<T>> outcome;
    std::function<void()> caller;
  };

  /// The awaiter of attempt().
  struct Attempt {
    bool await_ready() const { return task.has_ended(); }
    void await_suspend(std::coroutine_handle<> caller) { task.promise_->caller = caller; }
    Result<T> await_resume() { return std::move(*task.promise_->outcome); }

    Async task;
  };

  Async(Async&& other) noexcept : promise_(std::exchange(other.promise_, nullptr)) {}
  ~Async() {
    if (promise_ != nullptr) std::coroutine_handle<promise_type>::from_promise(*promise_).destroy();
  }

  bool has_ended() const { return promise_->outcome.has_value(); }

  // No symmetric transfer: without optimisation, GCC would grow the stack with each call of a loop.
  bool await_ready() const { return has_ended() && promise_->outcome->ok(); }
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> caller) {
    const auto go_on = [this, caller] {
      if (await_ready()) return caller.resume();
      caller.promise().return_value(promise_->outcome->error());
      caller.promise().end();
    };
    if (has_ended()) return go_on();
    promise_->caller = go_on;
  }
  T await_resume() { return std::move(promise_->outcome->value()); }

 private:
  explicit Async(promise_type& promise) : promise_(&promise) {}

  promise_type* promise_;
};

/// `co_await attempt(...)` gives a Result.
template <class T>
Async<T>::Attempt attempt(Async<T> task) {
  return {std::move(task)};
}

template <class T>
Async<T> operator co_await(Result<T> result) {
  if (!result) co_return result.error();
  co_return std::move(*result);
}

inline Async<> operator co_await(Status status) {
  if (!status) co_return status.error();
  co_return {};
}

}  // namespace skald::admin
