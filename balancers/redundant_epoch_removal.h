// RedundantEpochRemoval: finds leftover replicas on this node, whose range no longer lists this
// store as a member.
//
// A pure function. For each leftover replica, it returns a command to ask the range's current
// voters whether the replica is still a member. On its own, a replica asks only its former peers,
// which may all be gone. Gossip may be stale, so the store destroys the replica only after the
// voters confirm the removal (kv/range/host_messages.cc).
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::vector<Command> redundant_epoch_removal(const View& view);

}  // namespace skald::balancers
