// The seeds of the `members` world in which disks are copied. One, two or all of three nodes are
// rolled back to snapshots of different ages, and start in any order, while clients write. Or the
// clone of a node starts with the original seeds.
//
// It checks P17: the newest copy is not lost, no healthy original stops or gives up its directory,
// and the nodes that serve have the same retained messages and sessions.
#pragma once

#include <cstdint>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

constexpr bool is_seed_of_rollbacks(std::uint64_t seed) { return seed / 1'000'000 == 13; }

Outcome run_rollbacks(std::uint64_t seed, bool loud);

}  // namespace skald::sim
