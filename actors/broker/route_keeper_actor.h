// The actor that runs broker::RouteKeeper (mqtt/broker/subscriptions/route_keeper.h). There is one
// per node, on CAF's worker threads.
#pragma once

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <memory>

#include "actors/loop/actor_stats.h"
#include "actors/state/node_state.h"
#include "mqtt/broker/subscriptions/route_keeper.h"

namespace skald::actors {

/// Handles RouteRequests, EndedRoutes, RangeReplies and Tick. Answers RouteRequests with
/// RouteAnswers once the routes are visible everywhere, and EndedRoutes with IntentsDone.
struct RouteKeeperState {
  static inline const char* name = "route_keeper";
  explicit RouteKeeperState(caf::event_based_actor*) {}

  std::unique_ptr<broker::RouteKeeper> core;
};
using RouteKeeperActor = WithStats<caf::stateful_actor<RouteKeeperState>>;
caf::behavior route_keeper(RouteKeeperActor* self, NodeState* node);

}  // namespace skald::actors
