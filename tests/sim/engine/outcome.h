// The result of one run: its violation, if any, and its statistics.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "tests/sim/engine/faults.h"

namespace skald::sim {

struct Violation {
  std::string checker;
  std::string what;

  bool none() const { return checker.empty(); }
};

enum class Count : std::uint8_t {
  kSeeds,
  kEvents,
  kMicros,  ///< simulated time
  kAcked,   ///< commands acknowledged to their client
  kReads,   ///< reads answered
  kElections,
  kConfigs,  ///< committed configurations
  kTransfers,
  kSplits,
  kSnapshots,  ///< snapshots installed
  kMade,       ///< replicas that a store created because a message for them arrived
  kDestroyed,
  kStarts,  ///< process starts
  kMessages,
  kLost,
  kSyncs,
  kServed,     ///< checks for stale reads, made on replicas that hold a serve lease
  kShares,     ///< runs in which an absent receiver has reached its share, and refused publishes
  kOverflows,  ///< runs in which a clean session without a limit has overflowed
};
inline constexpr std::size_t kCounts = 19;
const char* name_of(Count count);

struct Stats {
  std::array<std::uint64_t, kCounts> counts{};
  std::array<std::uint64_t, kFaultKinds> faults{};

  std::uint64_t& operator[](Count count) { return counts[static_cast<std::size_t>(count)]; }
  std::uint64_t operator[](Count count) const { return counts[static_cast<std::size_t>(count)]; }
  std::uint64_t& operator[](Fault fault) { return faults[static_cast<std::size_t>(fault)]; }
  std::uint64_t operator[](Fault fault) const { return faults[static_cast<std::size_t>(fault)]; }
  void add(const Stats& other);
};

/// Converts stats to and from a line of space-separated numbers.
std::string to_line(const Stats& stats);
Stats parse_stats(const std::string& line);
/// Formats the stats as two lines: one for the work done, and one for the injected faults.
std::string describe(const Stats& stats);

struct Outcome {
  Violation violation;
  Stats stats;
  std::uint64_t trace_hash = 0;
};

}  // namespace skald::sim
