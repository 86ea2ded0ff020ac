#include "mqtt/broker/publishing/open_publishes.h"

#include "mqtt/broker/connections/connection.h"
#include "mqtt/tenant/budget_guards.h"

namespace skald::broker {

using codec::QoS;
using codec::ReasonCode;
using session::Session;

namespace {

void acknowledge(Session& session, const ClientPublish& publish, ReasonCode reason) {
  for (std::uint32_t i = 0; publish.ticket && i <= publish.joined; ++i) {
    session.acknowledge_deferred(*publish.ticket + i, reason);
  }
}

/// The ack of a publish that every receiver has dropped. A client of MQTT 3.x would be closed, and
/// a bridge or rule would stop, for as long as one absent session is full.
ReasonCode reason_for_drop(const Session* publisher, const ClientPublish& publish) {
  const bool is_told = publisher != nullptr && publish.ticket && publisher->is_v5() &&
                       Connection::of(*publisher).identity()->kind != auth::ClientKind::bridge &&
                       Connection::of(*publisher).identity()->kind != auth::ClientKind::rule;
  return is_told && SKALD_GUARD(budget::Guard::kDropTold) ? ReasonCode::quota_exceeded
                                                          : ReasonCode::success;
}

}  // namespace

ClientPublish OpenPublishes::defer(Session& from, bool is_copy) {
  const mqtt::PublicationView& publication = loop_.workspace.publication;
  ClientPublish publish{.session = from.number,
                        .lent = ClientPublish::credit_for(publication.size_bytes()),
                        .is_copy = is_copy};
  if (publication.info.qos != QoS::at_most_once && !is_copy)
    publish.ticket = from.defer_acknowledge();
  if (!is_copy) publish.reservation = loop_.accounts.reserve_admitted();
  loop_.dispatch.back_pressure().lend(from, publish.lent);
  departures_.hold(from.number);
  return publish;
}

std::uint64_t OpenPublishes::open(const Publish& publish) {
  open_.emplace(++last_id_, Open{publish});
  return last_id_;
}

bool OpenPublishes::join(std::uint64_t id, Session& from) {
  const auto found = open_.find(id);
  if (found == open_.end()) return false;
  auto& first = std::get<ClientPublish>(found->second.publish);
  if (first.session != from.number || *first.ticket + first.joined + 1 != from.next_ticket())
    return false;
  from.defer_acknowledge();
  const std::size_t bytes = loop_.workspace.publication.size_bytes();
  loop_.dispatch.back_pressure().lend(from, bytes);
  first.lent += bytes;
  ++first.joined;
  ++found->second.answers;
  return true;
}

void OpenPublishes::answered(std::uint64_t id, ReasonCode reason) {
  const auto found = open_.find(id);
  ReasonCode& so_far = found->second.reason;
  if (so_far == ReasonCode::no_matching_subscribers ||
      (so_far == kDropped && reason == ReasonCode::success) ||
      (codec::is_error(reason) && so_far != kEpochEnded))
    so_far = reason;
  if (--found->second.answers > 0) return;
  Open done = std::move(found->second);
  open_.erase(found);
  done.pause.reset();
  StorageAccounts::release(done.reservation);
  settle(done.publish, done.reason);
}

bool OpenPublishes::give_up(std::uint64_t id) {
  const Publish& publish = open_.at(id).publish;
  if (may_come_again(publish)) return false;
  const bool is_told = std::get<ClientPublish>(publish).ticket.has_value();
  answered(id, is_told ? ReasonCode::quota_exceeded : ReasonCode::success);
  return true;
}

void OpenPublishes::pause_publisher(std::uint64_t id, Session& publisher,
                                    dispatch::PauseReason reason) {
  dispatch::PausePtr& pause = open_.at(id).pause;
  if (!pause) pause = loop_.dispatch.back_pressure().pause(publisher, reason);
}

void OpenPublishes::settle(const Publish& any, ReasonCode reason) {
  if (const auto* will = std::get_if<WillPublish>(&any)) {
    if (reason != kEpochEnded)
      loop_.ready.inbox.emplace_back(IntentsDone{will->range, {will->intent}});
    return;
  }
  if (const auto* presence = std::get_if<PresencePublish>(&any)) {
    if (reason != kEpochEnded) --*presence->open;
    return;
  }
  if (const auto* delayed = std::get_if<DelayedPublish>(&any)) {
    StorageAccounts::release(delayed->reservation);
    if (reason != kEpochEnded)
      std::exchange(*delayed->settled, nullptr)(reason != kDropped && !codec::is_error(reason));
    return;
  }
  const auto& publish = std::get<ClientPublish>(any);
  StorageAccounts::release(publish.reservation);
  if (reason == kDropped) reason = reason_for_drop(loop_.dispatch.find(publish.session), publish);
  if (publish.is_copy && reason != kEpochEnded) reason = ReasonCode::success;
  codec::is_error(reason) ? departures_.release(publish.session) : departures_.published(publish);
  Session* session = loop_.dispatch.find(publish.session);
  if (session == nullptr) return;
  loop_.dispatch.back_pressure().give_back(*session, publish.lent);
  if (codec::is_error(reason)) {
    refuse(*session, publish, reason);
    if (session->state() != Session::State::connected) return;  // refuse() closed the connection
  } else {
    if (publish.accepted != 0) sessions_.handed_out(Connection::of(*session), publish);
    acknowledge(*session, publish, reason);
  }
  loop_.settle_pressed(*session);
  loop_.dispatch.mark_dirty(*session);
}

/// MQTT 3.x has no reason codes, so an unauthorised publish is acked and dropped [MQTT-3.3.5-2].
/// Any other refusal closes a 3.x connection, so that the client publishes again.
void OpenPublishes::refuse(Session& session, const ClientPublish& publish, ReasonCode reason) {
  if (reason == kEpochEnded) {
    Connection::of(session).close(reason, session::End::shutting_down);
  } else if (!session.is_v5() && reason != ReasonCode::not_authorized) {
    Connection::of(session).close(reason, session::End::quota);
  } else if (publish.accepted != 0) {
    sessions_.forget(session, publish.accepted, publish.ticket, reason);
  } else {
    acknowledge(session, publish, reason);
  }
}

void OpenPublishes::refuse(Session& from, ReasonCode reason, const char* why) {
  loop_.tell_tracer(trace::What::refused, from.tenant(), loop_.workspace.publication,
                    from.client_id(), why);
  if (loop_.workspace.publication.info.qos == QoS::at_most_once) return;
  const std::uint16_t accepted = from.accepted_before() ? loop_.workspace.publish.packet_id : 0;
  refuse(from, {.ticket = from.defer_acknowledge(), .accepted = accepted}, reason);
}

}  // namespace skald::broker
