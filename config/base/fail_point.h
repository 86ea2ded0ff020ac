// Fail points: faults built into a test build (meson -Dfail_points=true), and switched at run time
// in the console (actors/process/fail_points.h).
//
// Code reads a fault's current value with a call such as `fail_point(FailPoint::apply_ms)`. In
// builds without fail points, the call returns the constant 0, so the fault is compiled out.
#pragma once

namespace skald {

enum class FailPoint {
  power,        ///< 1: unsynced data is lost with the process, as in a power failure
  sync_ms,      ///< extra duration of each sync
  sync_error,   ///< if nonzero, each sync fails with this errno (5 is EIO)
  write_error,  ///< if nonzero, each write fails with this errno (28 is ENOSPC)
  apply_ms,     ///< delay before a store applies committed entries
  clock_ms,     ///< offset added to the wall clock
  count,
};
inline constexpr const char* kFailPointNames[] = {"power",       "sync_ms",  "sync_error",
                                                  "write_error", "apply_ms", "clock_ms"};

#ifdef SKALD_FAIL_POINTS
/// The current value of each fail point. Access only through __atomic functions, because one thread
/// writes while others read.
inline int fail_points[static_cast<int>(FailPoint::count)] = {};
inline int fail_point(FailPoint point) {
  return __atomic_load_n(&fail_points[static_cast<int>(point)], __ATOMIC_RELAXED);
}
#else
constexpr int fail_point(FailPoint) { return 0; }
#endif

}  // namespace skald
