// Requests to the ranges of a store: from loops, from other nodes, from its own replicas. A request
// goes to the store that leads the range. The end of a life goes to every range.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/store/replica_actor.h"
#include "actors/store/store_actor.h"
#include "kv/timing.h"
#include "mqtt/broker/store_view.h"

namespace skald::actors {

namespace {

/// The answer to `skald ctl split` or `transfer`.
admin::Answer for_operator(range::Outcome outcome, bool is_split) {
  if (outcome == range::Outcome::kDone) {
    return admin::Done{is_split ? "it is two ranges now"
                                : "the range's leader has asked that node to take over"};
  }
  if (outcome == range::Outcome::kUnknown) {
    return admin::Refused{
        "the range has lost its leader; the command may still take effect, see `skald ctl ranges`"};
  }
  if (outcome == range::Outcome::kInvalid && is_split) {
    return admin::Refused{"this range is too narrow to be split"};
  }
  return admin::Refused{std::string("the range's leader refuses: ") + range::describe(outcome)};
}

}  // namespace

/// The node whose store leads the range; 0: this one, or nobody knows. `guess` is the asker's.
NodeId StoreActor::leader_elsewhere(RangeId id, range::StoreId guess) {
  if (peers_.alone()) return {};
  const range::StoreId leader = broker::leader_of(id, find(id), landscape_.get(), guess);
  return leader == host_->store() ? NodeId{} : node_of(leader);
}

void StoreActor::ask_here(RangeId range, const range::DataRequest& body) {
  const auto replica = replicas_.find(range);
  if (kind_ == StoreKind::inbox && !peers_.alone() && replica != replicas_.end()) {
    static_cast<InboxReplica*>(replica->second)->asked(body.bytes);
  }
  host_->request(range, body);
}

/// The range's leader, wherever it is. `guess`: where to ask if this store does not know better.
void StoreActor::ask(wire::Request request, range::StoreId guess, Ask from) {
  const std::uint64_t id = ++last_ask_;
  std::visit([id](auto& body) { body.id = id; }, request.body);
  const NodeId at = leader_elsewhere(request.range, guess);
  from.at = at;
  from.since_ms = now_ms_;
  asks_.emplace(id, std::move(from));
  if (at) {
    peers_.ask(at, std::move(request));
  } else {
    std::visit([&](const auto& body) { ask_here(request.range, body); }, request.body);
  }
}

void StoreActor::request(const RangeRequests& requests) {
  if (!host_) return;  // lanes ask again
  awake();
  // An Attach gets its incarnation from this: it must not be older than a session that has ended.
  host_->set_wall(node_.clock.now_us());
  const auto who = caf::actor_cast<caf::actor>(current_sender());
  for (const route::Router::Request& request : requests.requests) {
    std::visit(
        [&](const auto& body) {
          ask({request.range, body}, request.to,
              {.from = Ask::From::actor, .who = who, .id = body.id});
        },
        request.body);
  }
}

/// Another node asks what it takes to be led here. It is not passed on once more.
void StoreActor::hear(NodeId from, const std::vector<wire::Request>& requests) {
  awake();
  if (host_) host_->set_wall(node_.clock.now_us());
  for (const wire::Request& request : requests) {
    const std::uint64_t id = ++last_ask_;
    asks_.emplace(
        id, Ask{.from = Ask::From::peer, .peer = from, .id = id_of(request), .since_ms = now_ms_});
    std::visit(
        [&](auto body) {
          body.id = id;
          ask_here(request.range, body);
        },
        request.body);
  }
}

void StoreActor::hear(NodeId from, std::vector<wire::Reply>& replies) {
  for (wire::Reply& reply : replies) {
    const auto ask = asks_.find(reply.id);
    if (ask == asks_.end() || ask->second.at != from) continue;
    answer({reply.id, std::move(reply.reply)});
  }
}

void StoreActor::propose(RangeId id, std::string bytes) {
  const range::Range* there = find(id);
  if (there == nullptr) return;
  awake();
  const std::uint64_t number = ++last_ask_;
  asks_.emplace(number, Ask{.from = Ask::From::replica, .range = id, .since_ms = now_ms_});
  host_->request(id, {.id = number,
                      .boundary_ver = there->epoch().boundary_ver,
                      .lane = {},
                      .seq = 0,
                      .bytes = std::move(bytes),
                      .level = 1});
}

void StoreActor::answer(const range::RangeReady::Answer& answer) {
  const auto found = asks_.find(answer.id);
  if (found == asks_.end()) return;
  const Ask ask = std::move(found->second);
  asks_.erase(found);
  if (ask.from != Ask::From::peer && answer.reply.outcome == range::Outcome::kTooLarge) {
    spdlog::error("store {}: a command was refused: it is larger than a range takes", name());
  }
  switch (ask.from) {
    case Ask::From::actor: {
      const auto there = std::find_if(replies_.begin(), replies_.end(),
                                      [&](const auto& one) { return one.first == ask.who; });
      RangeReplies& replies = there != replies_.end()
                                  ? there->second
                                  : replies_.emplace_back(ask.who, RangeReplies{kind_, {}}).second;
      replies.replies.emplace_back(ask.id, answer.reply);
      return;
    }
    case Ask::From::peer:
      peers_.reply(ask.peer, {ask.id, answer.reply});
      return;
    case Ask::From::replica:
      if (const auto replica = replicas_.find(ask.range); replica != replicas_.end()) {
        replica->second->proposed(answer.reply);
      }
      return;
    case Ask::From::balancer:
      send(ask.who, RangeManaged{ask.range, answer.reply.outcome});
      return;
    case Ask::From::admin:
      send(ask.who, Commanded{ask.id, for_operator(answer.reply.outcome, ask.is_split)});
      return;
    case Ask::From::begun_life:
      if (answer.reply.outcome == range::Outcome::kDone) lives_.known();
      return;
    case Ask::From::ended_life:
      return life_ended(ask, answer.reply);
    case Ask::From::copy:
      return open_copy(ask, answer.reply);
  }
}

/// Requests that were passed on to `at` (0: to any node) before `before_ms` will not be answered.
void StoreActor::lose_asks(NodeId at, std::uint64_t before_ms) {
  std::vector<std::uint64_t> lost;
  for (const auto& [id, ask] : asks_) {
    if (ask.at && (!at || ask.at == at) && ask.since_ms <= before_ms) lost.push_back(id);
  }
  for (const std::uint64_t id : lost) answer_lost(id);
}

/// A node that stands still answers nothing, and keeps its connections. Ask again: by then another
/// one may lead its ranges. A store that starts, or whose disk has failed, answers nothing either,
/// though its node does. That shows when others lead all ranges.
void StoreActor::lose_silent() {
  if (!landscape_) return;
  for (const auto& [store, view] : landscape_->stores()) {
    const NodeId node = node_of(store);
    if (node == node_.life.node) continue;
    const bool is_still = node_.network->silent_us(node) >= timing::kStalledPeerUs;
    if (!is_still && leads_any(node)) continue;
    const std::uint64_t before_ms = is_still ? now_ms_ : now_ms_ - timing::kFormerLeaderMs;
    lose_asks(node, before_ms);
    with_sessions([&](auto& sessions) { sessions.lose(node, before_ms); });
  }
}

bool StoreActor::leads_any(NodeId node) {
  return std::ranges::any_of(known_.ranges(), [&](const auto& one) {
    return leader_elsewhere(one.first, store_of(node)) == node;
  });
}

void StoreActor::answer_lost(std::uint64_t id) {
  answer({id, range::Reply{range::Outcome::kUnknown, {}, 0, {}, {}}});
}

// -- the end of a life ----------------------------------------------------------------------------

/// `who` is told when it is done; null: nobody.
void StoreActor::end_life(const EndLifeEverywhere& end, caf::actor who) {
  ends_.end(end.life);
  if (who) ends_asked_by_[end.life] = std::move(who);
  if (!host_) return;
  awake();
  drive_ends();
}

/// Asks the ranges that have not done it yet.
void StoreActor::drive_ends() {
  if (ends_.empty()) return;
  for (const broker::LifeEnds::Ask& end : ends_.tick(Clock::monotonic_us(), known_)) ask(end);
}

void StoreActor::ask(const broker::LifeEnds::Ask& end) {
  const Ask from{.from = Ask::From::ended_life, .range = end.range, .life = end.life};
  std::visit([&](const auto& body) { ask({end.range, body}, host_->store(), from); }, end.body);
}

void StoreActor::life_ended(const Ask& asked, const range::Reply& reply) {
  if (const auto more = ends_.answered(asked.life, asked.range, reply, known_)) ask(*more);
  for (const Life life : ends_.take_ended(known_)) {
    const auto by = ends_asked_by_.extract(life);
    if (by && by.mapped()) send(by.mapped(), EndLifeEverywhere{life});
  }
}

}  // namespace skald::actors
