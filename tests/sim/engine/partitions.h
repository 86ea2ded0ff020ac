// Injects network partitions of various shapes into a simulation.
#pragma once

#include "config/base/random.h"
#include "tests/sim/engine/network.h"

namespace skald::sim {

/// The longest duration of a partition.
inline constexpr Micros kPartitionMax = 6 * kSecond;

/// Cuts links now, and heals them later. The shape is chosen at random: an isolated machine, a
/// one-way cut, two halves, two halves that one machine bridges, a ring in which only neighbours
/// are connected, or a flapping link.
void partition(Scheduler& scheduler, Network& network, Random& random, Machine machines);

}  // namespace skald::sim
