// UnreachableReplicaRemoval: takes a replica out of the configuration that its store does not have,
// although it is alive. ReplicaCnt then puts a new one there.
//
// A pure function. A store makes an empty replica as soon as the leader's first message comes. So
// one that is missing for longer than timing::kUnreachableUs does not come any more: its store
// refuses it, as an older one that it has destroyed.
//
// The range may have an even number of voters for a moment. It survives as much with them as with
// one voter more that does not vote.
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::vector<Command> unreachable_replica_removal(const View& view);

}  // namespace skald::balancers
