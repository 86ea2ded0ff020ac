#include "actors/broker/route_keeper_actor.h"

#include <utility>
#include <vector>

#include "actors/broker/spawn.h"
#include "actors/loop/envelope.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/requests.h"

namespace skald::actors {

namespace {

using Self = RouteKeeperActor*;

void send_answers(Self self, const NodeState& node,
                  const std::vector<dispatch::NodeRoutes::Answer>& answers) {
  std::vector<RouteAnswers> by_loop(node.loop_actors.size());
  for (const auto& answer : answers) {
    by_loop[answer.loop].answers.push_back({answer.token, answer.outcome});
  }
  for (std::size_t loop = 0; loop < by_loop.size(); ++loop) {
    if (by_loop[loop].answers.empty()) continue;
    self->send(node.loop_actors[loop], std::move(by_loop[loop]));
  }
}

void carry_out(Self self, NodeState& node) {
  for (;;) {
    broker::RouteKeeper::Ready ready = self->state.core->take_ready();
    if (ready.empty()) return;
    if (!ready.answers.empty()) send_answers(self, node, ready.answers);
    if (!ready.dist.empty()) {
      self->send(node.stores[static_cast<std::size_t>(StoreKind::dist)],
                 RangeRequests{std::move(ready.dist)});
    }
    for (IntentsDone& done : ready.done) {
      self->send(node.stores[static_cast<std::size_t>(StoreKind::inbox)], std::move(done));
    }
  }
}

}  // namespace

caf::behavior route_keeper(Self self, NodeState* node) {
  self->state.core = std::make_unique<broker::RouteKeeper>(
      node->epoch, node->ranges[static_cast<std::size_t>(StoreKind::dist)]);
  Handlers handlers{[self, node](const RouteRequests& route_requests) {
                      self->state.core->on_route_requests(route_requests);
                      carry_out(self, *node);
                    },
                    [self, node](const EndedRoutes& ended) {
                      self->state.core->on_ended(ended.range, ended.remove);
                      carry_out(self, *node);
                    },
                    [self, node](const RangeReplies& replies) {
                      self->state.core->on_replies(replies.replies);
                      carry_out(self, *node);
                    },
                    [self, node](Tick) {
                      self->state.core->tick(Clock::cluster_us());
                      carry_out(self, *node);
                    }};
  return behavior_of(*self, std::move(handlers));
}

caf::actor spawn_route_keeper(caf::actor_system& system, NodeState& node) {
  return system.spawn(route_keeper, &node);
}

}  // namespace skald::actors
