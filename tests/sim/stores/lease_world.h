// A small seeded simulation of serve leases. Replicas make applied commands visible late, clocks
// drift, and messages are delayed. Deposed leaders that were cut off or paused keep granting
// leases.
#pragma once

#include <cstdint>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

/// Runs one seed. The possible violations are:
/// * "no stale match": a replica held a lease, but did not yet show an acknowledged command.
/// * "liveness": no command was acknowledged, or no replica got a lease.
Violation run_leases(std::uint64_t seed);

}  // namespace skald::sim
