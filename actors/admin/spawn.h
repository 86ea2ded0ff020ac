// Starts the admin actor. The node includes only this header, so that it does
// not depend on what the actor uses. `node` must outlive the actor.
#pragma once

#include <caf/fwd.hpp>

namespace skald::actors {

class Loop;
struct NodeState;

/// The socket of `skald ctl` lives in the data directory, so a node without
/// one can be asked only through the HTTP API.
caf::actor spawn_admin(Loop& control, NodeState& node);

}  // namespace skald::actors
