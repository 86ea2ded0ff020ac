// Reads the CPU time and memory use of a process from the Linux kernel.
#pragma once

#include <cstdint>

#include "config/base/result.h"

namespace skald::bench {

struct CpuTime {
  std::int64_t total_ns = 0;  // exact sum over all threads, including those that have exited
  double user_s = 0;          // user time from /proc/<pid>/stat, with a resolution of 10 ms
  double system_s = 0;
};

/// Returns the CPU time that the process has used so far. Requires: pid > 0.
Result<CpuTime> cpu_time_of(int pid);

/// Returns the process's resident memory in bytes. Reads /proc/<pid>/smaps_rollup, or
/// /proc/<pid>/status if that fails. Returns 0 if both fail.
std::uint64_t resident_bytes_of(int pid);

/// CPU time of all threads of this process.
std::int64_t own_cpu_ns();

/// Returns the time of CLOCK_MONOTONIC in nanoseconds.
std::int64_t now_ns();

}  // namespace skald::bench
