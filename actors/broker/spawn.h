// Starts the actors that serve clients. The node includes only this header, so that it does
// not depend on their cores. `node` must outlive them.
#pragma once

#include <caf/fwd.hpp>

namespace skald::actors {

class Loop;
struct NodeState;

caf::actor spawn_authenticator(caf::actor_system& system, NodeState& node);
caf::actor spawn_route_keeper(Loop& loop, NodeState& node);
caf::actor spawn_loop_actor(Loop& loop, NodeState& node);
caf::actor spawn_acceptor(Loop& loop, NodeState& node);

}  // namespace skald::actors
