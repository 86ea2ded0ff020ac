#include "actors/broker/route_keeper_actor.h"

#include <utility>
#include <vector>

#include "actors/broker/spawn.h"
#include "actors/loop/envelope.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/requests.h"

namespace skald::actors {

RouteKeeperActor::RouteKeeperActor(caf::actor_config& config, NodeState& node)
    : Pinned(config),
      node_(node),
      core_(node.epoch, node.ranges[static_cast<std::size_t>(StoreKind::dist)]) {}

Handlers RouteKeeperActor::make_handlers() {
  return {[this](const RouteRequests& route_requests) {
            core_.on_route_requests(route_requests);
            carry_out();
          },
          [this](const EndedRoutes& ended) {
            core_.on_ended(ended.range, ended.remove);
            carry_out();
          },
          [this](const RangeReplies& replies) {
            core_.on_replies(replies.replies);
            carry_out();
          },
          [this](Tick) { tick(); }};
}

void RouteKeeperActor::tick() {
  core_.tick(Clock::cluster_us());
  carry_out();
}

void RouteKeeperActor::carry_out() {
  for (;;) {
    broker::RouteKeeper::Ready ready = core_.take_ready();
    if (ready.empty()) return;
    std::vector<RouteAnswers> by_loop(ready.answers.empty() ? 0 : node_.loop_actors.size());
    for (const auto& answer : ready.answers) {
      by_loop[answer.loop].answers.push_back({answer.token, answer.outcome});
    }
    for (std::size_t to = 0; to < by_loop.size(); ++to) {
      if (!by_loop[to].answers.empty()) send(node_.loop_actors[to], std::move(by_loop[to]));
    }
    if (!ready.dist.empty()) {
      send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
           RangeRequests{std::move(ready.dist)});
    }
    for (IntentsDone& done : ready.done) {
      send(node_.stores[static_cast<std::size_t>(StoreKind::inbox)], std::move(done));
    }
  }
}

caf::actor spawn_route_keeper(Loop& loop, NodeState& node) {
  return spawn_pinned<RouteKeeperActor>(loop, node);
}

}  // namespace skald::actors
