// Changes the subscriptions of persistent sessions. The inbox stores the subscription, and the dist
// range stores its route.
//
// Every change that a client has requested is carried out, in order for each filter, even if the
// connection has closed. DISCONNECT does not cancel earlier packets.
#include <algorithm>

#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/subscriptions/subscriptions.h"
#include "mqtt/broker/subscriptions/sys_topic.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

using codec::ReasonCode;
using config::TenantKey;
using session::Session;

namespace {

/// The tenant quota against which a persistent session's subscription counts.
TenantKey total_of(std::string_view filter) {
  return topic::is_shared(filter) ? TenantKey::total_shared_subscriptions
                                  : TenantKey::total_persistent_subscriptions;
}

/// Parses a filter that has already been validated.
topic::Filter parsed_again(std::string_view filter) { return topic::parse_filter(filter, {}); }

}  // namespace

// -- serialising the changes of a filter

/// Starts a change, or queues it behind earlier changes of the same filter. Returns false if too
/// many are queued.
/// Requires: for a removal, the subscription exists or an earlier change is pending.
bool Subscriptions::enqueue_change(const PendingAck& pending, const std::string& filter,
                                   const SubscriptionChange& change) {
  auto& changes = pending.persistent->changes;
  if (!changes) changes = std::make_unique<PersistentSession::Changes>();
  std::deque<SubscriptionChange>& line = (*changes)[filter];
  if (line.size() >= PersistentSession::kMaxChanges) return false;
  line.push_back(change);
  if (line.size() == 1 || !SKALD_GUARD(Guard::kChangesInOrder)) {
    begin_change(pending, filter, change);
  }
  return true;
}

/// Starts the change. Returns false if it is the removal of a subscription that does not exist.
bool Subscriptions::begin_change(const PendingAck& pending, const std::string& filter,
                                 const SubscriptionChange& change) {
  if (change.remove) return begin_removal(pending, filter, change.ack);
  submit_subscribe(pending,
                   {.ack = change.ack, .filter = filter, .subscription = change.subscription});
  return true;
}

/// Call when the filter's first queued change is done. Begins the next one.
void Subscriptions::next_change(PersistentSession& persistent, const std::string& filter) {
  const auto found = persistent.changes->find(filter);
  std::deque<SubscriptionChange>& line = found->second;
  for (line.pop_front(); !line.empty(); line.pop_front()) {
    const SubscriptionChange change = line.front();
    PendingAck& pending = pending_.at(change.ack.pending);
    if (begin_change(pending, filter, change)) return;
    pending.reasons[change.ack.entry] = ReasonCode::no_subscription_existed;
    settle(change.ack.pending);
  }
  persistent.changes->erase(found);
  if (persistent.changes->empty()) persistent.changes.reset();
}

// -- subscribing

/// True if the session has exactly this subscription, and every serving node has its route.
/// Requires: no earlier change of the filter is pending.
bool Subscriptions::is_routed(const PendingAck& pending, const std::string& filter,
                              const Session::Subscription& wanted) {
  const PersistentSession& persistent = *pending.persistent;
  const auto found = persistent.subscriptions.find(filter);
  if (found == persistent.subscriptions.end() || persistent.routed_after == 0) return false;
  const inbox::Subscription& has = found->second;
  if (has.incarnation <= persistent.routed_after || has.options != wanted.options ||
      has.id != wanted.id)
    return false;
  // A recovery of the dist range may have lost the route. Groups and streams have none.
  const dist::InboxRoute* route =
      loop_.dispatch.inbox_route(pending.name.tenant, filter, pending.name.client_id);
  return route != nullptr && route->value.incarnation == has.incarnation &&
         route->tail() == persistent.user;
}

ReasonCode Subscriptions::subscribe_kept(Connection& from, const std::string& filter,
                                         const SubscriptionChange& change, PendingAck& pending) {
  const std::string_view tenant = from.session().tenant();
  if (!loop_.node.usage.spend(tenant, TenantKey::total_persistent_subscribe_per_second, 1,
                              loop_.now_ms)) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, tenant, from, "subscribe rate");
    return ReasonCode::quota_exceeded;
  }
  // Most devices repeat their subscriptions at each reconnect. Only retained messages that are owed
  // then need a record.
  const bool wants_retained = pending.of_bridge || change.subscription.options.retain_handling ==
                                                       codec::RetainHandling::send;
  const auto& changes = pending.persistent->changes;
  if (!(changes && changes->contains(filter)) && is_routed(pending, filter, change.subscription) &&
      !(wants_retained && parts_.feeds.may_owe(tenant, filter)))
    return ReasonCode::success;
  if (!enqueue_change(pending, filter, change)) {
    from.close_after_acks(ReasonCode::quota_exceeded, session::End::quota,
                          "too many changes of a filter");
    return ReasonCode::quota_exceeded;
  }
  ++pending.waiting;
  return ReasonCode::success;
}

dist::InboxReceiver Subscriptions::route_of(const PendingAck& pending,
                                            const inbox::Subscription& subscription) {
  return {.inbox = pending.name.client_id,
          .incarnation = subscription.incarnation,
          .qos = subscription.options.qos,
          .retain_as_published = subscription.options.retain_as_published,
          .no_local = subscription.options.no_local,
          .subscription_id = subscription.id,
          .user = pending.persistent->user};
}

void Subscriptions::submit_subscribe(const PendingAck& pending, SubscribeWait wait) {
  inbox::Subscribe subscribe{.name = pending.name,
                             .incarnation = pending.incarnation,
                             .filter = wait.filter,
                             .options = wait.subscription.options,
                             .id = wait.subscription.id};
  // Try even without a reservation: replacing a subscription needs no quota.
  wait.reserved = loop_.node.usage.reserve(pending.name.tenant, total_of(wait.filter));
  const tenant::Amount cost = tenant::kSubscription + tenant::kResidentByte * wait.filter.size() +
                              tenant::cost_of_path(wait.filter);
  wait.room = loop_.accounts.reserve(pending.name.tenant, cost, tenant::Place::everywhere);
  subscribe.may_add = wait.reserved && (wait.room || !SKALD_GUARD(budget::Guard::kFilterCharged));
  parts_.inbox.submit(std::move(subscribe), std::move(wait));
}

/// Retries a subscription that was refused for lack of quota. The tenant's quota may only have been
/// reserved by other requests that did not need it. Returns false, without retrying, if the quota
/// is really used up.
bool Subscriptions::try_again(const SubscribeWait& wait) {
  const PendingAck& pending = pending_.at(wait.ack.pending);
  if (!wait.room || loop_.node.usage.exhausted(pending.name.tenant, total_of(wait.filter))) {
    count_refusal(pending, !wait.room ? StorageAccounts::kUsedUp : "subscriptions");
    return false;
  }
  submit_subscribe(pending, {wait.ack, wait.filter, wait.subscription});
  return true;
}

/// Adds the route once the inbox has stored the subscription.
void Subscriptions::completed(const SubscribeWait& wait, const inbox::Completion& completion) {
  PendingAck& pending = pending_.at(wait.ack.pending);
  if (wait.reserved) loop_.node.usage.release(pending.name.tenant, total_of(wait.filter));
  const inbox::OperationResult& result = completion.result;
  if (result.result == inbox::Result::over_total && try_again(wait)) return;
  if (result.result == inbox::Result::full) count_refusal(pending, kOfSession);
  pending.is_fenced |= result.result == inbox::Result::fenced;
  const Token token{.ack = wait.ack, .filter = wait.filter, .inbox = true};
  if (result.result != inbox::Result::done) {
    const bool full =
        result.result == inbox::Result::full || result.result == inbox::Result::over_total;
    const auto is_left = [&pending](const auto& position) {
      return !pending.persistent->subscriptions.contains(position.first);
    };
    if (full && std::ranges::any_of(pending.persistent->positions, is_left))
      pending.why = "positions in streams count as subscriptions, until the session ends";
    answer(token, full ? dispatch::SubscribeOutcome::full : dispatch::SubscribeOutcome::failed);
    return;
  }
  const inbox::Subscription subscription{wait.subscription.options, wait.subscription.id,
                                         result.incarnation};
  const bool was_routed = is_routed(pending, wait.filter, wait.subscription);
  const bool had = pending.persistent->subscriptions.contains(wait.filter);
  pending.persistent->subscriptions[wait.filter] = subscription;
  const topic::Filter parsed = parsed_again(wait.filter);
  if (parsed.shared()) {
    return parts_.consumers.join(
        pending.session, pending.name,
        {wait.filter, wait.subscription, result.incarnation, pending.topics[wait.filter]},
        pending.max_group_members, [this, token](auto outcome) { routed(token, outcome); });
  }
  if (topic::is_stream(wait.filter)) {
    return start_reader({pending.session,
                         pending.name,
                         {wait.filter, wait.subscription},
                         pending.stream_start,
                         pending.persistent,
                         pending.incarnation},
                        token);
  }
  want_retained(parsed, wait.subscription, result.replaced, wait.ack.entry, pending);
  if (is_sys(wait.filter)) {
    Session* session = loop_.dispatch.find(pending.session);
    if (session != nullptr) parts_.sys.join(*session, wait.filter, subscription, had);
    answer(token, dispatch::SubscribeOutcome::done);
    return;
  }
  add_route(pending, token, subscription, was_routed);
}

/// If the route only gets a new incarnation, the ack need not wait for that.
void Subscriptions::add_route(const PendingAck& pending, const Token& token,
                              const inbox::Subscription& subscription, bool was_routed) {
  loop_.request_route(
      {.kind = RouteRequest::Kind::add,
       .tenant = loop_.stats.intern(pending.name.tenant),
       .filter = token.filter,
       .token =
           wait_for(was_routed ? Token{.ack = {}, .filter = {}, .holds = pending.session} : token),
       .receiver = route_of(pending, subscription)});
  if (!was_routed) return;
  parts_.departures.hold(pending.session);
  answer(token, dispatch::SubscribeOutcome::done);
}

// -- unsubscribing

ReasonCode Subscriptions::unsubscribe_kept(Connection& from, const std::string& filter,
                                           AckEntry ack, PendingAck& pending) {
  const PersistentSession& persistent = *pending.persistent;
  const bool changes = persistent.changes && persistent.changes->contains(filter);
  if (!changes && !persistent.subscriptions.contains(filter)) {
    return ReasonCode::no_subscription_existed;
  }
  if (!enqueue_change(pending, filter, {.ack = ack, .remove = true})) {
    from.close_after_acks(ReasonCode::quota_exceeded, session::End::quota,
                          "too many changes of a filter");
    return ReasonCode::implementation_specific_error;
  }
  ++pending.waiting;
  return ReasonCode::success;
}

/// Removes the route before the subscription, so that no route is left behind. False if there is no
/// such subscription.
bool Subscriptions::begin_removal(const PendingAck& pending, const std::string& filter,
                                  AckEntry ack) {
  const auto found = pending.persistent->subscriptions.find(filter);
  if (found == pending.persistent->subscriptions.end()) return false;
  const inbox::Subscription subscription = found->second;
  pending.persistent->subscriptions.erase(found);
  parts_.feeds.cancel(pending.session, filter);
  parts_.readers.stop(pending.session, filter);
  if (topic::is_shared(filter)) {
    const auto left = [this, token = Token{.ack = ack, .filter = filter, .inbox = true}] {
      routed(token, dispatch::SubscribeOutcome::done);
    };
    if (parts_.consumers.leave(pending.session, filter, left)) return true;
  }
  if (is_sys(filter) || topic::is_shared(filter)) {  // these have no route to the inbox
    Session* session = loop_.dispatch.find(pending.session);
    if (session != nullptr && is_sys(filter)) loop_.dispatch.unsubscribe(*session, filter);
    parts_.inbox.submit(inbox::Unsubscribe{pending.name, pending.incarnation, filter},
                        UnsubscribeWait{ack, filter});
    return true;
  }
  const topic::Filter parsed = parsed_again(filter);
  loop_.request_route({.kind = RouteRequest::Kind::remove,
                       .tenant = loop_.stats.intern(pending.name.tenant),
                       .filter = std::string(parsed.filter),
                       .token = wait_for({.ack = ack, .filter = filter, .inbox = true}),
                       .receiver = route_of(pending, subscription),
                       .leaves_tombstone = (subscription.incarnation < pending.incarnation ||
                                            pending.to_operator) &&
                                           SKALD_GUARD(Guard::kRouteTombstone)});
  return true;
}

/// Updates the inbox after a route change. True if the client's ack must wait for the inbox's
/// reply.
bool Subscriptions::finish_in_inbox(const Token& done, dispatch::SubscribeOutcome outcome) {
  const PendingAck& pending = pending_.at(done.ack.pending);
  const bool failed = outcome != dispatch::SubscribeOutcome::done;
  if (pending.unsubscribe == failed) return false;
  // The route was removed, or could not be added. Remove the subscription from the inbox, too.
  inbox::Unsubscribe remove{pending.name, pending.incarnation, done.filter};
  if (failed) {
    parts_.inbox.submit(std::move(remove));
  } else {
    parts_.inbox.submit(std::move(remove), UnsubscribeWait{done.ack, done.filter});
  }
  return !failed;
}

void Subscriptions::completed(const UnsubscribeWait& wait, const inbox::Completion& completion) {
  pending_.at(wait.ack.pending).is_fenced |= completion.result.result == inbox::Result::fenced;
  const bool gone = completion.result.result == inbox::Result::done ||
                    completion.result.result == inbox::Result::absent;
  const auto done = [this, gone,
                     token = Token{.ack = wait.ack, .filter = wait.filter, .inbox = true}] {
    answer(token, gone ? dispatch::SubscribeOutcome::done : dispatch::SubscribeOutcome::failed);
  };
  if (completion.result.incarnation == 0) return done();
  // The session must also leave the shared group's queue. The inbox does that in the background,
  // but does not tell us when it is done. So send the same request from here, and let UNSUBACK wait
  // for it.
  parts_.queues.resign(pending_.at(wait.ack.pending).name, wait.filter,
                       completion.result.incarnation, done);
}

}  // namespace skald::broker
