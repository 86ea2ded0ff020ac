// Starts the monitor. The node includes only this header, so that it does
// not depend on what the actor uses. `node` must outlive the actor.
#pragma once

#include <caf/fwd.hpp>
#include <optional>

#include "actors/net/listening_socket.h"

namespace skald::actors {

class Loop;
struct NodeState;

/// With a `socket`, it serves metrics, the API and the page.
caf::actor spawn_monitor(Loop& control, NodeState& node,
                         std::optional<net::ListeningSocket> socket);

}  // namespace skald::actors
