// Computes how many more nodes may fail before a range loses its quorum. Pure.
#pragma once

#include <cstdint>
#include <set>

#include "balancers/cluster/landscapes.h"

namespace skald::cluster {

/// Returns how many of the nodes in `able` may fail before some range loses its quorum. All other
/// nodes count as down. The result is negative if a quorum is already lost, or if a store has no
/// known ranges. During a membership change, both majorities are needed (Raft 6).
std::int64_t margin_of(const Landscapes& landscapes, const std::set<NodeId>& able);

}  // namespace skald::cluster
