// Starts the actor of a store. The node includes only this header, so that it does
// not depend on what the actor uses. `node` must outlive the actor.
#pragma once

#include <caf/fwd.hpp>
#include <memory>

namespace skald::actors {

class Loop;
struct NodeState;
struct StoreSetup;

/// `setup` comes from open_stores(). `main` gets the messages for the node.
caf::actor spawn_store(Loop& loop, NodeState& node, std::shared_ptr<StoreSetup> setup,
                       caf::actor main);

}  // namespace skald::actors
