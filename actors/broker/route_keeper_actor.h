// The actor that runs broker::RouteKeeper (mqtt/broker/subscriptions/route_keeper.h). There is one
// per node. It runs on the loop of the dist store, so their requests and replies wake no thread.
#pragma once

#include "actors/loop/pinned.h"
#include "actors/state/node_state.h"
#include "mqtt/broker/subscriptions/route_keeper.h"

namespace skald::actors {

/// Handles RouteRequests, EndedRoutes, RangeReplies and Tick. Answers RouteRequests with
/// RouteAnswers once the routes are visible everywhere, and EndedRoutes with IntentsDone.
class RouteKeeperActor final : public Pinned {
 public:
  RouteKeeperActor(caf::actor_config& config, NodeState& node);

  const char* name() const override { return "route_keeper"; }
  Handlers make_handlers() override;

 private:
  void tick();
  void carry_out();

  NodeState& node_;
  broker::RouteKeeper core_;
};

}  // namespace skald::actors
