#include "mqtt/broker/subscriptions/route_keeper.h"

#include <iterator>
#include <span>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/dist/keys.h"

namespace skald::broker {

namespace {

using dispatch::NodeRoutes;
using dispatch::SubscribeOutcome;

/// The number of the route keeper's command channel. It must differ from those of the loops, which
/// use their index.
constexpr std::uint32_t kKeeperChannel = 1000;
constexpr std::size_t kCommandsInFlight = 4;

SubscribeOutcome outcome_of(dist::RouteResult result) {
  if (result == dist::RouteResult::full) return SubscribeOutcome::full;
  return dist::is_refused(result) ? SubscribeOutcome::failed : SubscribeOutcome::done;
}

dist::RouteChange::Kind kind_of(RouteRequest::Kind kind) {
  if (kind == RouteRequest::Kind::remove) return dist::RouteChange::Kind::remove;
  return dist::RouteChange::Kind::add;
}

}  // namespace

RouteKeeper::RouteKeeper(LivenessEpoch epoch, const std::vector<range::Descriptor>& dist_ranges)
    : core_(epoch),
      router_(range::CommandChannelId{epoch, kKeeperChannel}, route::RouterOptions{}) {
  for (const range::Descriptor& range : dist_ranges) router_.learn(range);
}

std::uint64_t RouteKeeper::propose(const dist::ChangeRoutes& changes) {
  const std::uint64_t op = ++last_op_;
  std::string key = dist::route_key(changes.changes.front().route);
  std::string bytes = dist::encode_command(changes, router_.level_for(key));
  router_.submit(op, std::move(key), std::move(bytes));
  return op;
}

void RouteKeeper::propose_passed() {
  std::span<dist::RouteChange> rest(changes_.changes);
  auto waiters = passed_.begin();
  while (!rest.empty() && sent_.size() < kCommandsInFlight) {
    const auto count = static_cast<std::ptrdiff_t>(dist::fit_in_command(rest));
    dist::ChangeRoutes command;
    command.changes.assign(std::make_move_iterator(rest.begin()),
                           std::make_move_iterator(rest.begin() + count));
    sent_.emplace(propose(command), Passed(waiters, waiters + count));
    rest = rest.subspan(static_cast<std::size_t>(count));
    waiters += count;
  }
  changes_.changes.erase(changes_.changes.begin(), changes_.changes.end() - std::ssize(rest));
  passed_.erase(passed_.begin(), waiters);
}

void RouteKeeper::on_core_result(std::uint64_t batch, const route::Router::Result& result) {
  const auto reply = dist::decode_reply(result.bytes);
  SKALD_ASSERT(reply.ok());
  std::vector<NodeRoutes::Outcome> outcomes;
  for (const dist::RouteResult one : reply->results) {
    outcomes.push_back(NodeRoutes::outcome_of(one));
  }
  core_.on_reply(batch, outcomes);
}

void RouteKeeper::on_passed_result(const Passed& passed, const route::Router::Result& result) {
  // This node's liveness epoch has ended. Do not report a failure, because an earlier attempt may
  // have succeeded. Nobody needs an answer: the waiting clients are disconnected soon, and the
  // inbox range's next leader repeats its pending requests.
  if (result.outcome == range::Outcome::kEnded) return;
  dist::Reply reply;
  if (result.outcome == range::Outcome::kDone) {
    auto decoded = dist::decode_reply(result.bytes);
    SKALD_ASSERT(decoded.ok());
    reply = std::move(*decoded);
  }
  for (std::size_t i = 0; i < passed.size(); ++i) {
    if (passed[i].intent_range) ready_.done.push_back({passed[i].intent_range, {passed[i].intent}});
    if (passed[i].token == 0) continue;
    ready_.answers.push_back(
        {passed[i].loop, passed[i].token,
         i < reply.results.size() ? outcome_of(reply.results[i]) : SubscribeOutcome::failed});
  }
}

void RouteKeeper::on_result(const route::Router::Result& result) {
  if (const auto batch = batches_.find(result.op); batch != batches_.end()) {
    const std::uint64_t number = batch->second;
    batches_.erase(batch);
    if (result.outcome == range::Outcome::kDone) on_core_result(number, result);
    if (result.outcome == range::Outcome::kTooLarge) core_.on_refused(number);
    return;  // any other outcome means that the liveness epoch has ended: answer nobody
  }
  const auto found = sent_.find(result.op);
  const Passed passed = std::move(found->second);
  sent_.erase(found);
  on_passed_result(passed, result);
}

RouteKeeper::Ready RouteKeeper::take_ready() {
  for (;;) {
    propose_passed();
    NodeRoutes::Ready core = core_.take_ready();
    ready_.answers.insert(ready_.answers.end(), core.answers.begin(), core.answers.end());
    for (const auto& proposal : core.proposals) {
      const std::uint64_t op = propose(proposal.command);
      batches_.emplace(op, proposal.id);
    }
    route::Router::Out out = router_.take(senders_);
    if (!out.requests.empty()) senders_ = 0;
    ready_.dist.insert(ready_.dist.end(), std::make_move_iterator(out.requests.begin()),
                       std::make_move_iterator(out.requests.end()));
    if (out.results.empty()) return std::exchange(ready_, {});
    for (const route::Router::Result& result : out.results) on_result(result);
  }
}

void RouteKeeper::pass_through(std::uint16_t loop, const RouteRequest& request) {
  changes_.changes.push_back({.kind = kind_of(request.kind),
                              .route = {.tenant = std::string(request.tenant),
                                        .filter = request.filter,
                                        .receiver = request.receiver},
                              .leaves_tombstone = request.leaves_tombstone});
  passed_.push_back({loop, request.token});
}

void RouteKeeper::on_route_requests(const RouteRequests& route_requests) {
  senders_ |= route_requests.senders;
  for (const RouteRequest& request : route_requests.route_requests) {
    switch (request.kind) {
      case RouteRequest::Kind::subscribe:
        core_.subscribe(request.tenant, request.filter, route_requests.loop, request.token,
                        request.qos0);
        break;
      case RouteRequest::Kind::unsubscribe:
        core_.unsubscribe(request.tenant, request.filter, route_requests.loop);
        break;
      case RouteRequest::Kind::add:
      case RouteRequest::Kind::remove:
        pass_through(route_requests.loop, request);
        break;
    }
  }
}

void RouteKeeper::on_ended(RangeId range, const inbox::RemoveRoutes& remove) {
  if (remove.routes.empty() || !SKALD_GUARD(Guard::kEndedRoutesGo)) {
    ready_.done.push_back({range, {remove.intent}});
    return;
  }
  for (const inbox::RemoveRoutes::Route& route : remove.routes) {
    dist::InboxReceiver inbox;
    inbox.inbox = remove.name.client_id;
    inbox.incarnation = route.incarnation;
    changes_.changes.push_back({.kind = dist::RouteChange::Kind::remove,
                                .route = {.tenant = remove.name.tenant,
                                          .filter = route.filter,
                                          .receiver = std::move(inbox)},
                                .leaves_tombstone = remove.leaves_tombstones});
    passed_.emplace_back();
  }
  // Report the RemoveRoutes intent as done when its last removal is answered. Commands are applied
  // in order, so the earlier removals are done by then.
  passed_.back() = {.intent_range = range, .intent = remove.intent};
}

void RouteKeeper::on_replies(const Replies& replies) {
  for (const auto& [id, reply] : replies) router_.on_reply(id, reply);
}

void RouteKeeper::tick(std::uint64_t now_us) {
  router_.tick(now_us);
  core_.retry();
}

}  // namespace skald::broker
