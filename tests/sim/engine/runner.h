// Runs simulator cases in child processes, so that a failed assertion is reported as a violation
// and does not end the batch.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cases/case.h"

namespace skald::sim {

struct Finding {
  Case one;
  Violation violation;
};

/// Runs `what` in a child process, and returns its violation, if any. A failed assertion becomes
/// the violation "assertion", with its message.
Violation run_apart(const std::function<Violation()>& what);
Violation run_apart(const Case& one);

struct Batch {
  std::uint64_t first = 1;
  std::uint64_t count = 0;
  std::optional<World> world;  ///< the world for all seeds; if unset, world_of() chooses it
  unsigned jobs = 1;
  /// One in this many seeds is run twice, to check that both runs give the same trace. 0 disables
  /// the check.
  std::uint64_t twice = 50;
  std::size_t findings_max = 10;
  std::uint32_t nodes = 1;  ///< number of nodes; used only by the MQTT worlds
  /// Called as soon as a violation is found, because the whole batch may take hours.
  std::function<void(const Finding&)> on_finding{};
};

struct BatchResult {
  std::vector<Finding> findings;
  std::array<Stats, kWorlds> totals{};
  std::uint64_t seeds = 0;

  const Stats& of(World world) const { return totals[static_cast<std::size_t>(world)]; }
};

BatchResult run_batch(const Batch& batch);

}  // namespace skald::sim
