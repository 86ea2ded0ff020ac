// Result<T> and Status report failures that are not our bugs: of disks, peers, configuration.
//
// Our own bugs are asserted instead (assert.h). A client's protocol violation is reported as a
// codec::ReasonCode.
#pragma once

#include <string>
#include <utility>
#include <variant>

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
  Result(T value) : state_(std::move(value)) {}
  Result(Error error) : state_(std::move(error)) {}

  bool ok() const { return state_.index() == 0; }
  explicit operator bool() const { return ok(); }

  /// Requires: ok().
  T& value() {
    SKALD_ASSERT(ok());
    return *std::get_if<0>(&state_);
  }
  const T& value() const {
    SKALD_ASSERT(ok());
    return *std::get_if<0>(&state_);
  }
  T& operator*() { return value(); }
  const T& operator*() const { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  /// Requires: !ok().
  const Error& error() const {
    SKALD_ASSERT(!ok());
    return *std::get_if<1>(&state_);
  }

 private:
  std::variant<T, Error> state_;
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
