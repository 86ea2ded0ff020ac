// Starts the cluster actor, which starts the balancers. The node includes only this header, so that
// it does not depend on what the actor uses. `node` must outlive the actor.
#pragma once

#include <caf/fwd.hpp>

#include "balancers/cluster/start.h"

namespace skald::actors {

class Loop;
struct NodeState;

/// `main` gets the messages for the node.
caf::actor spawn_cluster(Loop& control, NodeState& node, cluster::Start start, caf::actor main);

}  // namespace skald::actors
