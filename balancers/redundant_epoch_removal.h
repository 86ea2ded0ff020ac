// RedundantEpochRemoval: finds the replicas on this node that belong to an older epoch of their
// range, whose newest descriptor does not name this store.
//
// A pure function. Such a replica asks the members that it knows by itself, but these may all be
// gone. The command names the present ones. Gossip may be behind, so the store destroys the replica
// only on their proof (kv/range/host_messages.cc).
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::vector<Command> redundant_epoch_removal(const View& view);

}  // namespace skald::balancers
