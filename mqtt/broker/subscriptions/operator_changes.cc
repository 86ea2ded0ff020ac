// Subscription changes by an operator. They follow the same path as a client's own packet.
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/subscriptions/subscriptions.h"

namespace skald::broker {

using codec::ReasonCode;

void Subscriptions::change(Connection& client, OperatorChange wanted) {
  session::Session& session = client.session();
  const AckEntry ack{++last_pending_, 0};
  PendingAck pending = pending_ack(client, 0, !wanted.qos);
  pending.to_operator = std::move(wanted.done);
  pending.filters = wanted.filter;
  if (wanted.qos) {
    const auto highest = static_cast<codec::QoS>(session.limits().maximum_qos);
    codec::Subscribe::Entry entry{wanted.filter, {.qos = std::min(*wanted.qos, highest)}};
    pending.reasons = {subscribe_one(client, entry, 0, ack, pending)};
  } else {
    pending.reasons = {unsubscribe_one(client, wanted.filter, ack, pending)};
  }
  finish_packet(session, ack.pending, std::move(pending));
  if (session.state() == session::Session::State::connected) loop_.dispatch.mark_dirty(session);
}

/// Changes a subscription of an offline client. The change carries the incarnation of the client's
/// last connection, so the inbox rejects it as stale if the client reconnects first.
void Subscriptions::change(const AwaySession& session, OperatorChange wanted) {
  const session::Limits& limits = parts_.limits.of(session.name.tenant);
  const topic::Filter parsed = topic::parse_filter(
      wanted.filter,
      {limits.max_topic_bytes, limits.max_topic_levels, limits.max_topic_level_bytes});
  if (!wanted.qos && !session.subscription) return wanted.done(ReasonCode::no_subscription_existed);
  if (wanted.qos && topic::is_shared(wanted.filter))
    return wanted.done(ReasonCode::shared_subscriptions_not_supported);
  if (wanted.qos && (!parsed.ok() || topic::is_stream(wanted.filter)))
    return wanted.done(ReasonCode::topic_filter_invalid);
  const codec::QoS qos = std::min(wanted.qos.value_or(codec::QoS::at_most_once),
                                  static_cast<codec::QoS>(limits.maximum_qos));
  PendingAck& pending = pending_[++last_pending_];
  pending = {.unsubscribe = !wanted.qos,
             .reasons = {static_cast<ReasonCode>(qos)},
             .waiting = 1,
             .persistent = std::make_shared<PersistentSession>(),
             .name = session.name,
             .incarnation = session.incarnation,
             .to_operator = std::move(wanted.done)};
  pending.persistent->user = session.user;
  if (session.subscription)
    pending.persistent->subscriptions[wanted.filter] = *session.subscription;
  enqueue_change(pending, wanted.filter,
                 {.ack = {last_pending_, 0},
                  .remove = !wanted.qos,
                  .subscription = {.options = {.qos = qos}}});
}

}  // namespace skald::broker
