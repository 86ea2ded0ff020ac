// UnreachableReplicaRemoval: removes a replica from the configuration if its store is alive but
// does not have the replica. ReplicaCnt then adds a new one.
//
// A pure function. Normally a store creates an empty replica as soon as the leader contacts it. If
// the replica is still missing after timing::kUnreachableUs, it will never appear: the store has
// destroyed that replica earlier, and refuses to create it again.
//
// The range may briefly have an even number of voters. It tolerates as many failures as before,
// because the removed voter did not vote.
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::vector<Command> unreachable_replica_removal(const View& view);

}  // namespace skald::balancers
