// Assertions that are always on: for our own bugs, never for failures of disks or peers.
//
// They stay on in release builds, because a process with a broken invariant must not write data or
// send acks.
#pragma once

namespace skald {

/// Prints the failed condition and its location, and aborts the process.
[[noreturn]] void assertion_failed(const char* condition, const char* file, int line) noexcept;

}  // namespace skald

#define SKALD_ASSERT(condition)                              \
  (__builtin_expect(!!(condition), 1) ? static_cast<void>(0) \
                                      : ::skald::assertion_failed(#condition, __FILE__, __LINE__))
