// How many more nodes may fail before a range loses its quorum. Pure.
#pragma once

#include <cstdint>
#include <set>

#include "balancers/cluster/landscapes.h"

namespace skald::cluster {

/// Of the worst range, when only the nodes `able` can vote. Below 0: that range has no quorum now,
/// or no range of a store is known. While members change, both majorities count (Raft 6).
std::int64_t margin_of(const Landscapes& landscapes, const std::set<NodeId>& able);

}  // namespace skald::cluster
