// Counters and load of the log's disk thread, for metrics.
//
// Owned by the node; written by the disk thread and its callers, read by the monitor.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "actors/process/clock.h"

namespace skald::actors {

struct LogStats {
  /// Upper bounds of the histogram buckets for the duration of a synced write. An extra bucket
  /// counts longer writes.
  static constexpr std::array<std::uint32_t, 13> kBoundsUs = {
      500,     1'000,   2'000,   5'000,     10'000,    20'000,   50'000,
      100'000, 200'000, 500'000, 1'000'000, 2'000'000, 5'000'000};

  std::array<std::atomic<std::uint64_t>, kBoundsUs.size() + 1> syncs{};  // histogram of durations
  std::atomic<std::uint64_t> sync_us{0};  // Total duration of all synced writes.
  // The start of the disk thread's present work, by Clock::monotonic_us(); 0 while it has none.
  std::atomic<std::uint64_t> busy_since_us{0};
  std::atomic<std::uint64_t> entries{0};
  std::atomic<std::uint64_t> bytes{0};  // bytes written
  std::atomic<std::uint64_t> failures{0};
  std::atomic<std::uint64_t> waiting{0};  // writes that are submitted but not yet synced
  std::atomic<std::uint64_t> garbage{0};  // entries truncated but not yet deleted
  // Size of the memtable, or of the whole in-memory log.
  std::atomic<std::uint64_t> memory_bytes{0};
  std::atomic<std::uint64_t> disk_bytes{0};  // approximate size of the log on disk

  /// The duration so far of the disk thread's present work.
  std::uint64_t busy_us() const {
    const std::uint64_t since_us = busy_since_us;
    return since_us == 0 ? 0 : Clock::monotonic_us() - since_us;
  }
  void note_sync(std::uint64_t us) {
    std::size_t bucket = 0;
    while (bucket < kBoundsUs.size() && us > kBoundsUs[bucket]) ++bucket;
    syncs[bucket].fetch_add(1, std::memory_order_relaxed);
    sync_us.fetch_add(us, std::memory_order_relaxed);
  }
};

}  // namespace skald::actors
