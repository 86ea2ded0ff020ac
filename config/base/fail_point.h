// Fail points: faults that a test build (meson -Dfail_points=true) has in itself, switched at run
// time in the console (actors/fail_points.h).
//
// The code asks `fail_point(FailPoint::apply_ms)`. In every other build the answer is the constant
// 0, so that nothing of it is left in the program.
#pragma once

namespace skald {

enum class FailPoint {
  power,        ///< 1: what is not synced is lost with the process, as in a power failure
  sync_ms,      ///< each sync takes so much longer
  sync_error,   ///< errno of each sync; 5 is EIO
  write_error,  ///< errno of each write; 28 is ENOSPC
  apply_ms,     ///< a store waits for so long before it applies committed entries
  clock_ms,     ///< the wall clock is ahead by so much
  count,
};
inline constexpr const char* kFailPointNames[] = {"power",       "sync_ms",  "sync_error",
                                                  "write_error", "apply_ms", "clock_ms"};

#ifdef SKALD_FAIL_POINTS
/// One thread writes while all others read, so only through __atomic functions.
inline int fail_points[static_cast<int>(FailPoint::count)] = {};
inline int fail_point(FailPoint point) {
  return __atomic_load_n(&fail_points[static_cast<int>(point)], __ATOMIC_RELAXED);
}
#else
constexpr int fail_point(FailPoint) { return 0; }
#endif

}  // namespace skald
