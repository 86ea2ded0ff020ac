#include "mqtt/broker/publishing/inbox_publishes.h"

#include <algorithm>
#include <iterator>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/guards.h"

namespace skald::broker {

using codec::QoS;
using codec::ReasonCode;
using session::Session;
using trace::What;

namespace {

/// How long a publish may wait for its receivers' inboxes (design.md section 5, "Refusals").
constexpr std::uint64_t kInsertMs = 5000;

std::vector<inbox::Insert::Target> targets_of(const dispatch::InboxDelivery& delivery) {
  std::vector<inbox::Insert::Target> targets;
  const std::string tenant(delivery.publication->tenant());
  delivery.for_each([&](const dispatch::InboxTarget& one) {
    inbox::Insert::Target& target = targets.emplace_back();
    target.name = {tenant, std::string(one.client_id)};
    target.route = one.route;
    target.qos = one.qos;
    target.retain = one.retain;
    target.subscription_ids.assign(one.subscription_ids.begin(), one.subscription_ids.end());
    if (one.shared == nullptr) return;
    target.shared_group = one.shared->group->group;
    target.shared_filter = one.shared->group->filter;
  });
  return targets;
}

/// A member that is connected may have room again before one that is away comes back, unless its
/// queue has been long for so much time that nothing waits for it any more.
share::Standing standing_after(const inbox::Completion::Failure& failure, bool is_slow) {
  if (!failure.online) return share::Standing::excluded;
  return is_slow ? share::Standing::silent : share::Standing::stalled;
}

void count_if_full(LoopState& loop, const inbox::Completion::Failure& failure) {
  if (failure.result != inbox::Result::full) return;
  ++loop.stats.of(failure.target.name.tenant).dropped_inbox_full;
  loop.workspace.most_affected.add(failure.target.name.tenant, failure.target.name.client_id);
}

void acknowledge(Session& session, const InsertWait& publish, ReasonCode reason) {
  for (std::uint32_t i = 0; publish.ticket && i <= publish.joined; ++i) {
    session.acknowledge_deferred(*publish.ticket + i, reason);
  }
}

}  // namespace

// -- to the inboxes

void InboxPublishes::hand_out(mqtt::PublicationView& publication, Connection* publisher,
                              InsertWait wait, const std::vector<session::GroupKey>& served) {
  Session* session = publisher == nullptr ? nullptr : &publisher->session();
  const dispatch::PublishResult result =
      loop_.dispatch.publish(publication, session, loop_.now_ms, served);
  if (result.pending || result.awaits_nodes) {
    insert(publication, publisher, std::move(wait));
  } else {
    settle(wait, result.matched ? ReasonCode::success : ReasonCode::no_matching_subscribers);
  }
}

void InboxPublishes::hand_out_again(Connection& from) {
  Session& session = from.session();
  mqtt::PublicationView& publication = loop_.workspace.publication;
  const InsertWait wait{.session = from.session_id,
                        .ticket = session.defer_acknowledge(),
                        .handed_out = loop_.workspace.publish.packet_id,
                        .sequence = publication.info.sequence,
                        .lent = InsertWait::credit_for(publication.size_bytes())};
  loop_.dispatch.back_pressure().lend(session, wait.lent);
  parts_.departures.hold(from.session_id);
  hand_out(publication, &from, wait);
  publication.shared = {};
}

void InboxPublishes::insert(const mqtt::PublicationView& publication, Connection* publisher,
                            InsertWait wait) {
  if (loop_.dispatch.has_unlogged()) deliver_unlogged();  // what was published before comes first
  inbox::Client::Manner manner;
  const bool durable = publisher != nullptr && publisher->session().persistent();
  // Many publishes of one burst become one wait for other nodes.
  const bool is_plain = publisher != nullptr && !durable && !publication.info.retain &&
                        wait.ticket && wait.handed_out == 0 && wait.lent == 0 &&
                        loop_.dispatch.inserts().empty() && !loop_.dispatch.has_to_members();
  if (is_plain && parts_.nodes.join(wait, publication.size_bytes())) {
    loop_.dispatch.back_pressure().lend(publisher->session(), publication.size_bytes());
    return;
  }
  // Ask the inbox to deduplicate. A client that reconnects resends its accepted QoS 2 publishes,
  // even if its old connection closed before we dispatched them.
  manner.once =
      SKALD_GUARD(Guard::kInsertOnce) && (wait.intent_range || wait.handed_out != 0 ||
                                          (durable && publication.info.qos == QoS::exactly_once));
  manner.done_below = durable ? publisher->session().lowest_open_sequence() : 0;
  wait.once = manner.once;
  wait.done_below = manner.done_below;
  if (publisher != nullptr && wait.lent == 0) {
    wait.lent = InsertWait::credit_for(publication.size_bytes());
    loop_.dispatch.back_pressure().lend(publisher->session(), wait.lent);
    parts_.departures.hold(publisher->session_id);
  }
  if (loop_.dispatch.has_to_nodes()) {
    wait.nodes = parts_.nodes.send(publication.info.qos != QoS::at_most_once);
  }
  std::vector<dispatch::InboxDelivery> inserts = loop_.dispatch.take_inserts();
  if (inserts.empty()) {
    if (is_plain) parts_.nodes.may_be_joined(wait.nodes);
    return settle(wait, ReasonCode::success);
  }
  wait_and_insert(manner, std::move(inserts), std::move(wait));
}

void InboxPublishes::insert_unawaited() {
  if (loop_.dispatch.has_to_nodes()) parts_.nodes.send(false);
  if (loop_.dispatch.has_unlogged()) deliver_unlogged();
  if (loop_.dispatch.inserts().empty()) return;
  for (dispatch::InboxDelivery& one : loop_.dispatch.take_inserts()) {
    std::vector<dispatch::InboxDelivery> alone;  // what cannot be taken goes to others, by itself
    alone.push_back(std::move(one));
    wait_and_insert({}, std::move(alone), {});
  }
}

void InboxPublishes::pass_on(const std::vector<wire::Orphan>& orphans) {
  for (const auto& [item, waiter] : orphans) {
    insert_unawaited();
    if (SKALD_GUARD(Guard::kLostOrphans)) {
      loop_.dispatch.redispatch({item.publication, item.group, item.redispatches + 1},
                                loop_.now_ms);
    }
    if (waiter == 0) continue;
    parts_.nodes.send(true, waiter);
    std::vector<dispatch::InboxDelivery> inserts = loop_.dispatch.take_inserts();
    if (inserts.empty()) {
      parts_.nodes.placed(waiter, ReasonCode::success);
    } else {
      wait_and_insert({.holds_groups = true}, std::move(inserts), {.placing = waiter});
    }
  }
  insert_unawaited();
}

void InboxPublishes::deliver_unlogged() {
  for (const dispatch::InboxDelivery& delivery : loop_.dispatch.take_unlogged()) {
    if (loop_.is_traced()) [[unlikely]]
      trace_targets(delivery, false);
    for (inbox::Insert::Target& target : targets_of(delivery)) {
      if (parts_.inbox.pass(delivery.publication, std::move(target))) continue;
      ++loop_.stats.of(delivery.publication->tenant()).traffic.dropped_qos0_slow;
      loop_.tell_tracer(What::dropped, delivery.publication->tenant(), *delivery.publication, {},
                        "QoS 0, and too much waits for the inboxes");
    }
  }
}

void InboxPublishes::wait_and_insert(const inbox::Client::Manner& manner,
                                     std::vector<dispatch::InboxDelivery> inserts,
                                     InsertWait wait) {
  wait.give_up_ms = loop_.now_ms + kInsertMs;
  const mqtt::TimeMs give_up_ms = wait.give_up_ms;
  const std::uint64_t token = parts_.inbox.wait_for(std::move(wait));
  deadlines_.emplace_back(give_up_ms, token);
  insert_all(manner, std::move(inserts), token);
}

void InboxPublishes::insert_all(inbox::Client::Manner manner,
                                std::vector<dispatch::InboxDelivery> inserts, std::uint64_t token) {
  for (dispatch::InboxDelivery& insert : inserts) {
    if (loop_.is_traced()) [[unlikely]] {
      trace_targets(insert, true);
      traced_[token] = insert.publication;
    }
    const session::Limits& limits = parts_.limits.of(insert.publication->tenant());
    manner.queue = {.messages = limits.max_queued_messages, .bytes = limits.max_queued_bytes};
    manner.only_passing = loop_.queues_full;
    std::vector<inbox::Insert::Target> targets = targets_of(insert);
    const bool shared = std::any_of(targets.begin(), targets.end(), [](const auto& target) {
      return !target.shared_group.empty();
    });
    insert_one(insert, manner, std::move(targets), token);
    if (shared) shared_[token].push_back(std::move(insert));
  }
  if (parts_.inbox.is_held(token)) hold_publisher(token);
}

void InboxPublishes::insert_one(const dispatch::InboxDelivery& insert,
                                const inbox::Client::Manner& manner,
                                std::vector<inbox::Insert::Target> targets, std::uint64_t token) {
  if (!parts_.stored_limits.empty()) {
    const auto room = static_cast<std::ptrdiff_t>(
        parts_.stored_limits.room_in_inboxes(*insert.publication, targets.size(), token));
    std::vector<inbox::Insert::Target> over(std::make_move_iterator(targets.begin() + room),
                                            std::make_move_iterator(targets.end()));
    targets.erase(targets.begin() + room, targets.end());
    inbox::Client::Manner without_room = manner;
    without_room.has_room = false;
    for (const inbox::Insert::Target& target : over) {
      loop_.tell_tracer(What::refused, target.name.tenant, *insert.publication,
                        target.name.client_id, "the queues of the tenant are full");
    }
    if (!over.empty()) {
      parts_.inbox.insert(insert.publication, without_room, std::move(over), token);
    }
  }
  if (!targets.empty()) {
    parts_.inbox.insert(insert.publication, manner, std::move(targets), token);
  }
}

/// Some of it waits for the inboxes of connected sessions (mqtt/inbox/insert_throttle.h): so does
/// its publisher.
void InboxPublishes::hold_publisher(std::uint64_t token) {
  auto& wait = *parts_.inbox.waiting<InsertWait>(token);
  Session* publisher = loop_.dispatch.find(wait.session);
  if (publisher != nullptr && !std::exchange(wait.held, true)) {
    loop_.dispatch.back_pressure().hold(*publisher);
  }
  parts_.inbox.watch_throttle();
}

// -- their answers

void InboxPublishes::completed(InsertWait wait, const inbox::Completion& completion) {
  parts_.stored_limits.release(completion.token);
  if (!traced_.empty()) [[unlikely]]
    trace_failures(completion);
  const auto is_fenced = [](const auto& failure) {
    return failure.result == inbox::Result::fenced;
  };
  if (std::ranges::any_of(completion.failures, is_fenced)) {
    shared_.erase(completion.token);
    return settle(wait, kEpochEnded);
  }
  bool goes_on = false;
  const auto shared = shared_.find(completion.token);
  if (shared != shared_.end()) {
    const std::vector<dispatch::InboxDelivery> inserts = std::move(shared->second);
    shared_.erase(shared);
    goes_on = redispatch(inserts, completion.failures, wait);
  }
  for (const inbox::Completion::Failure& failure : completion.failures) {
    if (failure.result == inbox::Result::no_inbox) remove_stale_route(failure.target);
    if (failure.target.shared_group.empty()) count_if_full(loop_, failure);
  }
  if (!goes_on) settle(wait, ReasonCode::success);
}

/// The session has ended, and its route came back by a late add. That of a group's member would
/// take its turn for ever.
void InboxPublishes::remove_stale_route(const inbox::Insert::Target& target) {
  ++loop_.stats.totals().stale_routes;
  if (target.shared_group.empty()) return;
  dist::InboxReceiver inbox;
  inbox.inbox = target.name.client_id;
  inbox.incarnation = target.route;
  loop_.ready.route_requests.push_back(
      {.kind = RouteRequest::Kind::remove,
       .tenant = loop_.stats.intern(target.name.tenant),
       .filter = target.shared_filter,
       .receiver = dist::GroupReceiver{target.shared_group, dist::InboxMember{inbox, {}, 0}}});
}

/// Sends messages that the chosen members of shared groups could not take to other members. True
/// when the publisher's ack now waits for these.
bool InboxPublishes::redispatch(const std::vector<dispatch::InboxDelivery>& inserts,
                                const std::vector<inbox::Completion::Failure>& failures,
                                InsertWait& wait) {
  insert_unawaited();
  bool pending = false;
  for (const inbox::Completion::Failure& failure : failures) {
    if (failure.target.shared_group.empty() || !SKALD_GUARD(Guard::kRefusedGoOn)) continue;
    const share::Standing standing =
        standing_after(failure, parts_.inbox.is_slow(failure.target.name));
    for (const dispatch::InboxDelivery& insert : inserts) {
      insert.for_each([&](const dispatch::InboxTarget& target) {
        if (target.shared == nullptr || target.client_id != failure.target.name.client_id ||
            target.shared->group->group != failure.target.shared_group ||
            target.shared->group->filter != failure.target.shared_filter) {
          return;
        }
        const dispatch::PublishResult result =
            loop_.dispatch.redispatch(insert.publication, *target.shared, standing, loop_.now_ms);
        pending |= result.pending;
        if (!result.matched) count_if_full(loop_, failure);
      });
    }
  }
  // The next member may be connected to another node.
  if (loop_.dispatch.has_to_nodes()) {
    wait.nodes = parts_.nodes.send(true, wait.nodes);
    pending |= !loop_.dispatch.inserts().empty();  // a delivery channel may refuse
  }
  if (!pending) return false;
  wait_and_insert({.once = wait.once, .done_below = wait.done_below, .holds_groups = true},
                  loop_.dispatch.take_inserts(), wait);
  return true;
}

void InboxPublishes::settle(const InsertWait& wait, ReasonCode reason) {
  if (wait.nodes != 0 && parts_.nodes.park(wait, reason)) return;
  if (wait.placing != 0) return parts_.nodes.placed(wait.placing, reason);
  if (wait.intent_range) {
    if (reason == kEpochEnded) return;
    loop_.ready.inbox.emplace_back(IntentsDone{wait.intent_range, {wait.intent}});
    return;
  }
  if (codec::is_error(reason)) {
    parts_.departures.release(wait.session);
  } else {
    parts_.departures.published(wait);
  }
  Session* session = loop_.dispatch.find(wait.session);
  if (session == nullptr) return;
  if (wait.lent > 0) loop_.dispatch.back_pressure().give_back(*session, wait.lent);
  if (wait.held) loop_.dispatch.back_pressure().let_go(*session);
  if (codec::is_error(reason)) {
    refuse(*session, wait, reason);
    if (session->state() != Session::State::connected) return;  // the broker has forgotten it
  } else {
    if (wait.handed_out != 0) parts_.sessions.handed_out(Connection::of(*session), wait);
    acknowledge(*session, wait, reason);
  }
  loop_.settle_pressed(*session);
  loop_.dispatch.mark_dirty(*session);
}

/// No inbox may keep a publisher waiting for ever: it is refused, and may try again.
void InboxPublishes::tick() {
  while (!deadlines_.empty() && deadlines_.front().first <= loop_.now_ms) {
    const std::uint64_t token = deadlines_.front().second;
    deadlines_.pop_front();
    InsertWait* wait = parts_.inbox.waiting<InsertWait>(token);
    if (wait == nullptr) continue;
    if (wait->intent_range || wait->handed_out != 0) continue;  // nothing else can be said of it
    if (parts_.inbox.is_held(token)) {                          // its time begins when it has left
      deadlines_.emplace_back(loop_.now_ms + kInsertMs, token);
      continue;
    }
    const InsertWait given_up = std::exchange(*wait, {});  // the token may still come back
    if (!traced_.empty()) trace_given_up(token);
    settle(given_up, ReasonCode::quota_exceeded);
  }
}

// -- refusals

/// 3.x has no reason codes: without the right to publish the client gets its ack, and the message
/// is gone [MQTT-3.3.5-2]; for any other reason its connection ends, so that it publishes again.
void InboxPublishes::refuse(Session& session, const InsertWait& publish, ReasonCode reason) {
  if (reason == kEpochEnded) {
    Connection::of(session).close(reason, session::End::shutting_down);
  } else if (!session.is_v5() && reason != ReasonCode::not_authorized) {
    Connection::of(session).close(reason, session::End::quota);
  } else if (publish.handed_out != 0) {
    parts_.sessions.forget(session, publish.handed_out, publish.ticket, reason);
  } else {
    acknowledge(session, publish, reason);
  }
}

void InboxPublishes::refuse(Connection& from, ReasonCode reason, const char* why) {
  Session& session = from.session();
  loop_.tell_tracer(What::refused, session.tenant(), loop_.workspace.publication,
                    session.client_id(), why);
  if (loop_.workspace.publication.info.qos == QoS::at_most_once) return;
  const std::uint16_t accepted = session.accepted_before() ? loop_.workspace.publish.packet_id : 0;
  refuse(session, {.ticket = session.defer_acknowledge(), .handed_out = accepted}, reason);
}

/// Before it is handed to anyone.
bool InboxPublishes::must_be_stored(const Session& from) const {
  const mqtt::PublicationView& publication = loop_.workspace.publication;
  if (publication.info.retain && !publication.payload.empty()) return true;
  if (publication.info.qos == QoS::at_most_once || from.accepted_before()) return false;
  if (publication.info.qos == QoS::exactly_once && from.persistent()) return true;
  return !publication.info.retain &&  // a clear makes room
         loop_.dispatch.reaches_inboxes(publication.tenant, publication.topic);
}

void InboxPublishes::refuse_by_disk(Connection& from) {
  ++loop_.stats.totals().refused_disk_full;
  loop_.tell_tracer(What::refused, from.session().tenant(), loop_.workspace.publication,
                    from.session().client_id(), "the disk is full");
  InsertWait wait{.session = from.session_id};
  if (loop_.workspace.publication.info.qos != QoS::at_most_once) {
    wait.ticket = from.session().defer_acknowledge();
  }
  parts_.departures.hold(from.session_id);
  settle(wait, ReasonCode::quota_exceeded);
}

// -- for those who trace

void InboxPublishes::trace_targets(const dispatch::InboxDelivery& delivery, bool logged) {
  constexpr std::size_t kTold = 1000;  // the others would only push these out of the trace
  const mqtt::Publication& publication = *delivery.publication;
  std::size_t targets = 0;
  delivery.for_each([&](const dispatch::InboxTarget& target) {
    if (++targets > kTold) return;
    std::string words = logged ? "for its session" : "QoS 0: lost unless the client is connected";
    if (target.shared != nullptr) {
      words += ", as a member of the group " + target.shared->group->group;
      const bool online = std::get<dist::InboxMember>(target.shared->member->member).online();
      if (!online) words += ", all of which are away";
    }
    loop_.tell_tracer(logged ? What::queued : What::passed_on, publication.tenant(), publication,
                      target.client_id, words);
  });
}

void InboxPublishes::trace_failures(const inbox::Completion& completion) {
  const auto found = traced_.find(completion.token);
  if (found == traced_.end()) return;
  const mqtt::PublicationRef publication = std::move(found->second);
  traced_.erase(found);
  for (const inbox::Completion::Failure& failure : completion.failures) {
    const bool is_full = failure.result == inbox::Result::full;
    const bool is_dropped = is_full || failure.result == inbox::Result::no_inbox;
    const char* const words =
        is_full      ? "its queue has no room"
        : is_dropped ? "its session has ended"
                     : "this node has lost the others; an earlier try may have queued it";
    loop_.tell_tracer(is_dropped ? What::dropped : What::refused, publication->tenant(),
                      *publication, failure.target.name.client_id, words);
  }
}

void InboxPublishes::trace_given_up(std::uint64_t token) {
  const auto found = traced_.find(token);
  if (found == traced_.end()) return;
  loop_.tell_tracer(What::refused, found->second->tenant(), *found->second, {},
                    "sessions that are to get it do not answer: their ranges may have no leader");
}

}  // namespace skald::broker
