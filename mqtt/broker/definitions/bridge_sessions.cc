#include "mqtt/broker/definitions/bridge_sessions.h"

#include <algorithm>

#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::broker {
namespace {

std::string user_of_bridges() { return std::string(auth::kOwnMark); }

}  // namespace

dist::RouteSnapshot BridgeSessions::routes() const {
  dispatch::ReceiverTries tries;
  std::uint64_t version = 0;
  loop_.node.receivers.refresh(tries, version);
  return tries.routes;
}

bool BridgeSessions::are_set() const {
  return std::ranges::all_of(wanted_, [this](const auto& one) { return one.are_set_in(routes()); });
}

bool BridgeSessions::follow(const records::Table& table, const QueueCalls::Done& done) {
  if (open_ > 0) return true;
  if (std::pair now(setup::all_of(table, setup::Kind::bridge), loop_.node.shared.level());
      now != read_) {
    read_ = std::move(now);
    wanted_.clear();
    steps_ = 0;
    for (const auto& [id, definition] : read_.first) {
      bridge::Settings settings{config::options_with(id, definition).bridges.front(), read_.second};
      settings.options.former_topics = setup::origin_in(table, id).former_topics;
      wanted_.emplace_back(settings);
    }
  }
  if (are_set()) {
    steps_ = 0;
    return false;
  }
  if (steps_ >= kAwaitedSteps && loop_.now_ms < retry_ms_) return false;
  retry_ms_ = loop_.now_ms + kRetryMs;
  for (const bridge::Routes& one : wanted_) {
    if (one.are_set_in(routes())) continue;
    ++open_;
    open_session(one, [this, done] {
      if (--open_ == 0) done();
    });
  }
  return ++steps_ <= kAwaitedSteps;
}

/// Creates the session, or else learns its incarnation: every session is too new for this Attach.
/// The tenant's limits on sessions and subscriptions do not apply, as for the queue of a sink.
void BridgeSessions::open_session(const bridge::Routes& wanted, const QueueCalls::Done& done) {
  const session::Limits& limits = limits_.of(wanted.session().tenant);
  inbox::Attach attach;
  attach.name = wanted.session();
  attach.owner.epoch = loop_.node.epoch;
  attach.user = user_of_bridges();
  attach.expiry_s = inbox::kNeverExpires;
  attach.quota = {limits.max_queued_messages, limits.max_queued_bytes, UINT32_MAX};
  attach.not_after = 1;
  if (loop_.node.is_alone())
    loop_.node.in_memory_sessions->recorded(inbox::inbox_prefix(attach.name));
  const auto answered = [this, &wanted, done](const inbox::OperationResult& result) {
    const bool is_new = result.result == inbox::Result::done;
    if (is_new) {
      inbox_.submit(inbox::Subscribe{wanted.session(),
                                     result.incarnation,
                                     std::string(bridge::kReleaseNote),
                                     {.retain_handling = codec::RetainHandling::do_not_send}});
      inbox::Detach detach;
      detach.name = wanted.session();
      detach.incarnation = result.incarnation;
      detach.why = inbox::Detach::Why::clean;
      inbox_.submit(std::move(detach));
    }
    set_routes(wanted, result.incarnation, is_new, done);
  };
  inbox_.submit(std::move(attach), QueueWait{answered});
}

/// Old routes go only in the step after the new ones have come, so no publish misses both.
void BridgeSessions::set_routes(const bridge::Routes& wanted, inbox::Incarnation incarnation,
                                bool is_new, const QueueCalls::Done& done) {
  const inbox::Name& name = wanted.session();
  const dist::RouteSnapshot all = routes();
  const auto lacking = wanted.lacking_in(all);
  const auto left = lacking.empty() ? wanted.left_in(all) : std::vector<std::string>();
  const QueueCalls::Done one_done = QueueCalls::after(lacking.size() + left.size() + 1, done);
  // A bridge asks for all retained messages when it first gets a new session. Only those of a line
  // that is added later must be owed to it.
  const auto retained = wanted.is_changed() && !is_new ? codec::RetainHandling::send_if_new
                                                       : codec::RetainHandling::do_not_send;
  for (const bridge::TopicMap::Wanted& one : lacking) {
    const codec::SubscriptionOptions options{
        .qos = one.qos, .no_local = true, .retain_as_published = true, .retain_handling = retained};
    subscribe({name, incarnation, one.filter, options, wanted.id()}, one_done);
  }
  for (const std::string& filter : left) {
    inbox_.submit(inbox::Unsubscribe{name, incarnation, filter});
    dist::InboxReceiver route;
    route.inbox = name.client_id;
    route.incarnation = wanted.find(all, filter)->value.incarnation;
    calls_.change_route({RouteRequest::Kind::remove, name.tenant, filter, 0, route}, one_done);
  }
  one_done();
}

void BridgeSessions::subscribe(const inbox::Subscribe& subscription, const QueueCalls::Done& done) {
  const auto answered = [this, subscription, done](const inbox::OperationResult& result) {
    if (result.result != inbox::Result::done) return done();
    const dist::InboxReceiver route{.inbox = subscription.name.client_id,
                                    .incarnation = result.incarnation,
                                    .qos = subscription.options.qos,
                                    .retain_as_published = true,
                                    .no_local = true,
                                    .subscription_id = subscription.id,
                                    .user = user_of_bridges()};
    calls_.change_route(
        {RouteRequest::Kind::add, subscription.name.tenant, subscription.filter, 0, route}, done);
  };
  inbox_.submit(subscription, QueueWait{answered});
}

}  // namespace skald::broker
