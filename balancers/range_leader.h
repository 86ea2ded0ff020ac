// RangeLeader: spreads the leaders of ranges over the nodes under load, and gathers them otherwise.
//
// A batch of commands costs frames and syncs for each node that leads one of its ranges. So under a
// light load, all ranges follow the leader of the first one, if it is a voter of all. The load is
// the operations of all ranges, and the highest StoreAnnouncement::logged_mib_per_s. Leaders spread
// when either reaches its limit, and gather when both are below half of it. In between they stay,
// so that a steady load moves nothing.
//
// No leader leaves `cluster.leader_zone` for the load.
//
// A pure function that moves one leadership at a time. To spread, it moves from a store that leads
// many ranges to a voter that leads few, choosing the largest difference. Dead stores and drained
// stores (node_drain.h) are ignored.
#pragma once

#include <optional>
#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::optional<Command> range_leader(const View& view);

/// Moves all leaders into `cluster.leader_zone` at once. It goes before range_leader().
std::vector<Command> leaders_into_zone(const View& view);

}  // namespace skald::balancers
