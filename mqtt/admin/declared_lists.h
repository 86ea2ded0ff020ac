// Lists all declared queues and streams of the cluster, for SetUpCommands.
#pragma once

#include "actors/state/blocking_ask.h"
#include "actors/state/node_state.h"
#include "mqtt/setup/plan.h"

namespace skald::actors {

struct Declared {
  setup::Definitions definitions;  ///< with the queues of sinks
  std::map<setup::Id, setup::Held> held;
};

/// Blocks while it asks the ranges. Fails if one that has a route is missing from their answers.
/// With `only_of_sinks`, it asks only for the queues of sinks.
Result<Declared> list_declared(NodeState& node, const BlockingAsk& ask, bool only_of_sinks);

}  // namespace skald::actors
