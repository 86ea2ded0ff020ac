#include "mqtt/broker/publishing/open_publishes.h"

#include <utility>

#include "config/problems/kinds.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::broker {

using codec::QoS;
using codec::ReasonCode;
using session::End;
using session::Session;

namespace {

void acknowledge(Session& session, const DeferredAck& ack, ReasonCode reason) {
  for (std::uint32_t i = 0; ack.ticket && i <= ack.joined; ++i) {
    session.acknowledge_deferred(*ack.ticket + i, reason);
  }
}

/// True if the publisher learns that every receiver has dropped its message. A client of MQTT 3.x
/// would be closed, and a bridge or rule would stop, for as long as one absent session is full.
bool is_told_of_drop(const Session* publisher, const DeferredAck& ack) {
  return publisher != nullptr && ack.ticket && publisher->is_v5() && ack.origin == Origin::client &&
         SKALD_GUARD(budget::Guard::kDropTold);
}

}  // namespace

void OpenPublishes::defer(Session& from, Publish& publish) {
  const mqtt::PublicationView& publication = publish.publication;
  DeferredAck& ack = std::get<DeferredAck>(publish.completion);
  ack.session = from.number;
  ack.sequence = publication.info.sequence;
  ack.lent = DeferredAck::credit_for(publication.size_bytes() + publish.author_bytes());
  ack.origin = publish.origin;
  if (publish.is_resent) ack.accepted = publish.packet_id;
  if (publication.info.qos != QoS::at_most_once && publish.origin != Origin::birth_copy)
    ack.ticket = from.defer_acknowledge();
  loop_.dispatch.back_pressure().lend(from, ack.lent);
  departures_.hold(from.number);
}

std::uint64_t OpenPublishes::open(Publish& publish) { return open_.add(publish); }

bool OpenPublishes::join(std::uint64_t id, Session& from, std::size_t bytes) {
  Open* const found = open_.find(id);
  if (found == nullptr) return false;
  auto& first = std::get<DeferredAck>(found->completion);
  if (first.session != from.number || *first.ticket + first.joined + 1 != from.next_ticket())
    return false;
  from.defer_acknowledge();
  loop_.dispatch.back_pressure().lend(from, bytes);
  first.lent += bytes;
  ++first.joined;
  return true;
}

void OpenPublishes::answered(std::uint64_t id, const PublishOutcome& outcome) {
  Open& open = open_.at(id);
  const ReasonCode so_far = open.outcome.reason;
  if (so_far == ReasonCode::no_matching_subscribers ||
      (so_far == kDropped &&
       (outcome.reason == ReasonCode::success ||
        (outcome.reason == kDropped && outcome.refusal->kind != Refusal::Kind::final))) ||
      (codec::is_error(outcome.reason) && so_far != kEpochEnded))
    open.outcome = outcome;
  if (--open.answers > 0) return;
  const Completion completion = std::move(open.completion);
  const PublishOutcome of_all = std::move(open.outcome);
  open_.erase(id);
  settle(completion, of_all);
}

/// A message that would be repeated anyway keeps waiting, so that it is not stored twice.
bool OpenPublishes::give_up(std::uint64_t id, RefusalRef why) {
  const Open& open = open_.at(id);
  const auto* ack = std::get_if<DeferredAck>(&open.completion);
  if (open.comes_again || (ack != nullptr && ack->accepted != 0)) return false;
  answered(id, ack == nullptr || ack->ticket ? PublishOutcome::refused(std::move(why))
                                             : PublishOutcome{});
  return true;
}

void OpenPublishes::pause_publisher(std::uint64_t id, Session& publisher,
                                    dispatch::PauseReason reason) {
  dispatch::PausePtr& pause = open_.at(id).pause;
  if (!pause) pause = loop_.dispatch.back_pressure().pause(publisher, reason);
}

void OpenPublishes::refuse(Publish& publish, const PublishOutcome& outcome) {
  publish.grant = {};
  loop_.tell_tracer(trace::What::refused, publish.publication.tenant, publish.publication,
                    publish.author.client_id, outcome.refusal->why);
  settle(publish.completion, outcome);
}

void OpenPublishes::settle(const Completion& completion, const PublishOutcome& outcome) {
  if (const auto* ack = std::get_if<DeferredAck>(&completion)) return settle(*ack, outcome);
  if (outcome.reason != kEpochEnded) std::get<Settled>(completion)(outcome);
}

void OpenPublishes::settle(const DeferredAck& ack, const PublishOutcome& outcome) {
  Session* session = loop_.dispatch.find(ack.session);
  const bool is_dropped = outcome.reason == kDropped;
  const bool is_refused =
      is_dropped ? is_told_of_drop(session, ack) : codec::is_error(outcome.reason);
  is_refused ? departures_.release(ack.session)
             : departures_.published(ack.session, ack.accepted, ack.sequence);
  if (session == nullptr) return;
  loop_.dispatch.back_pressure().give_back(*session, ack.lent);
  if (is_refused) {
    tell_refusal(Connection::of(*session), ack, outcome);
    if (session->state() != Session::State::connected) return;
  } else {
    if (ack.accepted != 0)
      sessions_.handed_out(Connection::of(*session), ack.accepted, ack.sequence);
    acknowledge(*session, ack, is_dropped ? ReasonCode::success : outcome.reason);
  }
  loop_.settle_pressed(*session);
  loop_.dispatch.mark_dirty(*session);
}

/// MQTT 3.x has no reason codes, so a refusal of QoS 1 or 2 closes the connection, and the client
/// publishes again. A denial of 3.x comes here only if LoopRights::acks_denied() wants its ack.
void OpenPublishes::tell_refusal(Connection& client, const DeferredAck& ack,
                                 const PublishOutcome& outcome) {
  if (outcome.reason == kEpochEnded) return client.close(kEpochEnded, End::shutting_down);
  Session& session = client.session();
  const Refusal& refused = *outcome.refusal;
  const ReasonCode reason =
      outcome.reason == kDropped ? ReasonCode::quota_exceeded : outcome.reason;
  const bool is_final = refused.kind == Refusal::Kind::final;
  End end = End::protocol_error;
  if (refused.kind == Refusal::Kind::timeout) {
    end = End::server_busy;
    loop_.workspace.symptoms.add(
        problem::Kind::publishes_time_out, session.tenant(), refused.why,
        "it has refused the client " + problem::shown(session.client_id()));
    loop_.node.client_log.refused(loop_.now_ms, EventKind::publish_timeout, session.tenant(),
                                  client, refused.why);
  } else if (refused.kind == Refusal::Kind::failure) {
    end = End::server_busy;  // the node reports its disk by itself
  } else if (outcome.reason == ReasonCode::quota_exceeded) {
    end = End::quota;
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(), client, refused.why);
  }
  if (!ack.ticket) return;
  // A rule has many rows in flight. None may overtake this one, so it has to connect again.
  client.refuses_rows |= ack.origin == Origin::rule && !is_final;
  const bool has_ack =
      session.is_v5()
          ? session.limits().refuses_by_ack ||
                codec::reason_allowed(codec::PacketType::puback, static_cast<std::uint8_t>(reason))
          : reason == ReasonCode::not_authorized;
  if (!has_ack) return client.close_after_acks(reason, end, refused.why.c_str(), ack.ticket);
  if (reason == ReasonCode::quota_exceeded) session.explain(*ack.ticket, refused.why, is_final);
  if (ack.accepted != 0) return sessions_.forget(session, ack.accepted, ack.ticket, reason);
  acknowledge(session, ack, reason);
}

}  // namespace skald::broker
