// Result<T> and Status report failures that are not our bugs: of disks, peers, configuration.
//
// Our own bugs are asserted instead (assert.h). A client's protocol violation is reported as a
// codec::ReasonCode.
#pragma once

#include <new>
#include <string>
#include <type_traits>
#include <utility>

#include "config/base/assert.h"

namespace skald {

/// The reason for a failure, in words for the person who has to fix it.
struct Error {
  std::string message;
  /// True if stored bytes are wrong or gone, so that no retry helps (kv/store/files.h).
  bool is_damage = false;

  bool operator==(const Error&) const = default;
};

/// Either a T or an Error. Copyable and movable when T is.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), is_ok_(true) {}
  Result(Error error) : error_(std::move(error)), is_ok_(false) {}
  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
  {
    make(other);
  }
  Result(Result&& other) noexcept { make(std::move(other)); }
  Result& operator=(Result other) noexcept {
    destroy();
    make(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return is_ok_; }
  explicit operator bool() const { return ok(); }

  /// Requires: ok().
  T& value() {
    SKALD_ASSERT(ok());
    return value_;
  }
  const T& value() const {
    SKALD_ASSERT(ok());
    return value_;
  }
  T& operator*() { return value(); }
  const T& operator*() const { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  /// Requires: !ok().
  const Error& error() const {
    SKALD_ASSERT(!ok());
    return error_;
  }

 private:
  template <class Other>
  void make(Other&& other) {
    is_ok_ = other.is_ok_;
    if (is_ok_) {
      new (&value_) T(std::forward<Other>(other).value_);
    } else {
      new (&error_) Error(std::forward<Other>(other).error_);
    }
  }
  void destroy() { is_ok_ ? value_.~T() : error_.~Error(); }

  // Not a std::variant: with so many types of results, that is slow to compile.
  union {
    T value_;
    Error error_;
  };
  bool is_ok_;
};

/// A Result without a value.
class [[nodiscard]] Status {
 public:
  Status() = default;
  Status(Error error) : error_(std::move(error)), failed_(true) {}

  bool ok() const { return !failed_; }
  explicit operator bool() const { return ok(); }

  /// Requires: !ok().
  const Error& error() const {
    SKALD_ASSERT(failed_);
    return error_;
  }

 private:
  Error error_;
  bool failed_ = false;
};

}  // namespace skald

/// Returns the error of this Status or Result, if it has one.
#define SKALD_RETURN_IF_ERROR(...)                                                               \
  do {                                                                                           \
    if (const auto& skald_outcome = (__VA_ARGS__); !skald_outcome) return skald_outcome.error(); \
  } while (false)
