#include "mqtt/broker/publishing/client_publishes.h"

#include <algorithm>
#include <utility>

#include "mqtt/broker/dispatch/stored_receivers.h"
#include "mqtt/broker/publishing/publisher_properties.h"
#include "mqtt/broker/publishing/sparkplug.h"
#include "mqtt/broker/session/correlations.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::broker {

using codec::QoS;
using codec::ReasonCode;
using session::Session;

namespace {

/// A topic alias or the publisher's properties can make a message far larger than its packet. From
/// this size on, its copies for other loops and nodes are charged at once, not after the burst.
constexpr std::size_t kLargeHeadBytes = 1024;

Origin origin_of(auth::ClientKind kind) {
  switch (kind) {
    case auth::ClientKind::bridge:
      return Origin::bridge;
    case auth::ClientKind::rule:
      return Origin::rule;
    case auth::ClientKind::sink:
    case auth::ClientKind::network:
    case auth::ClientKind::operator_:
    case auth::ClientKind::importer:
      break;
  }
  return Origin::client;
}

/// True if the publisher's inbox records the packet id.
bool is_recorded(const Session& from, const mqtt::PublicationView& publication) {
  return publication.info.qos == QoS::exactly_once && from.persistent();
}

}  // namespace

/// Defers the ack, so the result must be submitted or refused.
[[gnu::always_inline]] inline Publish ClientPublishes::begin(
    Connection& from, const mqtt::PublicationView& publication) {
  Session& session = from.session();
  const Origin origin = origin_of(from.identity()->kind);
  Publish publish{publication,
                  origin,
                  {session.client_id(), from.identity()->user, origin == Origin::rule},
                  session.number};
  if (is_recorded(session, publication)) {
    publish.packet_id = session.packet_id();
    publish.is_resent = session.accepted_before();
    publish.once = SKALD_GUARD(Guard::kInsertOnce);
  }
  if (from.peer().queue && !publish.retains) publish.only_inbox = from.peer().queue;
  parts_.open.defer(session, publish);
  return publish;
}

/// Both return false, for the checks to pass on.
bool ClientPublishes::refuse(Connection& from, const mqtt::PublicationView& publication,
                             const PublishOutcome& outcome) {
  Publish publish = begin(from, publication);
  parts_.open.refuse(publish, outcome);
  return false;
}

bool ClientPublishes::refuse(Connection& from, const mqtt::PublicationView& publication,
                             ReasonCode reason, const char* why) {
  return refuse(from, publication, {reason, refusal(why, Refusal::Kind::final)});
}

/// `why` is null if the client's rules deny it. Returns false, too.
bool ClientPublishes::deny(Connection& from, const mqtt::PublicationView& publication,
                           std::string_view topic, const char* why) {
  constexpr const char* kNoRight = "the client has no right to publish it";
  loop_.rights.report_denial(from, auth::Action::publish, topic, why);
  if (from.session().is_v5() || publication.info.qos == QoS::at_most_once ||
      loop_.rights.acks_denied(from, topic, why))
    return refuse(from, publication, ReasonCode::not_authorized, kNoRight);
  loop_.tell_tracer(trace::What::refused, publication.tenant, publication, from.client_id(),
                    kNoRight);
  from.close_after_acks(ReasonCode::not_authorized, session::End::not_authorized,
                        "a publish is denied");
  return false;
}

/// Checks the topic of a publish to `$delayed/`, and refuses a bad one. The message is retained
/// only when it is due.
bool ClientPublishes::admits_delay(Connection& from, mqtt::PublicationView& publication) {
  publication.info.retains_later = std::exchange(publication.info.retain, false);
  const char* const why =
      topic::fault_of_delay(publication.topic, loop_.node.shared.wall_time().of(loop_.now_ms));
  if (why == nullptr) {
    loop_.owners.note_possession(*from.identity());
    return true;
  }
  loop_.rights.report_denial(from, auth::Action::publish, publication.topic, why);
  return refuse(from, publication, ReasonCode::topic_name_invalid, why);
}

/// A resent QoS 2 publish is checked like a new one, because only its packet id says that it is the
/// same message.
[[gnu::always_inline]] inline bool ClientPublishes::passes_checks(
    Connection& from, mqtt::PublicationView& publication) {
  Session& session = from.session();
  if (is_recorded(session, publication) && session.accepted_before()) [[unlikely]] {
    const ReasonCode fault = session.validate_resent();
    if (fault == ReasonCode::not_authorized)
      return deny(from, publication, publication.topic, session::kReservedTopic);
    if (codec::is_error(fault)) return refuse(from, publication, fault, codec::name(fault));
  }
  std::string_view topic = publication.topic;
  bool is_reserved = false;
  if (topic.front() == '$' && !from.peer().queue) [[unlikely]] {
    if (topic.starts_with(topic::kDelayed) && !admits_delay(from, publication)) return false;
    topic = topic::destination_of(topic);
    is_reserved =
        session.limits().sparkplug && topic.starts_with(kCertificates) && !from.peer().own;
  }
  const auth::Decision right =
      loop_.rights.decide_publish(from.access(), session.client_id(), topic, publication);
  if (right != auth::Decision::allowed || is_reserved) [[unlikely]] {
    if (right == auth::Decision::unknown) {
      from.close_without_rights();
      return false;
    }
    return deny(from, publication, topic, is_reserved ? session::kReservedTopic : nullptr);
  }
  if (!from.refuses_rows && !session.limits().metered) [[likely]]
    return true;
  const RefusalRef why = from.refuses_rows && publication.info.qos != QoS::at_most_once
                             ? refusal("an earlier row was refused")
                             : parts_.limits.spend_rates(publication);
  return !why || refuse(from, publication, PublishOutcome::refused(why));
}

/// Returns false if the publish is refused at once.
[[gnu::always_inline]] inline bool ClientPublishes::pass_on(Connection& from,
                                                            mqtt::PublicationView& publication) {
  Session& session = from.session();
  if (publication.info.retain || is_recorded(session, publication) || from.peer().queue ||
      parts_.held.holds(session.number) ||
      (session.limits().sparkplug && is_birth(publication.topic)))
    return submit(from, publication, nullptr);
  const dispatch::MatchEntry& entry = loop_.dispatch.match(publication.tenant, publication.topic);
  if (entry.has_inboxes_or_groups() && dispatch::is_stored(entry, publication.info.qos))
    return submit(from, publication, &entry);
  const dispatch::PublishResult result =
      loop_.dispatch.publish(entry, publication, &session, loop_.now_ms);
  if (!result.pending && !result.awaits_nodes) {
    session.acknowledge(result.matched ? ReasonCode::success : ReasonCode::no_matching_subscribers);
  } else if (result.pending || !parts_.publishes.join(session, publication)) {
    Publish publish = begin(from, publication);
    parts_.publishes.send_dispatched(publish, session, result);
  }
  if (publication.shared) publication.shared = {};
  return true;
}

/// Returns the refusal by the role's limit of stored bytes, or null. Some receivers may already
/// have a resent publish, so that is not refused.
RefusalRef ClientPublishes::spend_of_user(Connection& from, const Publish& publish,
                                          std::uint64_t per_second) {
  const mqtt::PublicationView& message = publish.publication;
  const bool is_stored =
      publish.match != nullptr || publish.retains ||
      (from.session().limits().sparkplug && is_birth(message.topic)) ||
      dispatch::is_stored(loop_.dispatch.match(message.tenant, message.topic), message.info.qos);
  if (!is_stored || publish.is_resent) return nullptr;
  return loop_.accounts.spend_of_user(
      *from.identity(), message.topic.size() + message.properties.size() + message.payload.size(),
      per_second);
}

bool ClientPublishes::submit(Connection& from, const mqtt::PublicationView& publication,
                             const dispatch::MatchEntry* match) {
  Publish publish = begin(from, publication);
  publish.match = match;
  const auth::UserLimits& limits = loop_.rights.limits(from.access(), publish.author.client_id);
  publish.author.generation = from.generation;
  publish.author.most_delayed =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(limits.delayed_messages, UINT32_MAX));
  if (limits.stored_bytes_per_second != 0) [[unlikely]] {
    if (RefusalRef over = spend_of_user(from, publish, limits.stored_bytes_per_second)) {
      parts_.open.refuse(publish, PublishOutcome::refused(std::move(over)));
      return false;
    }
  }
  return parts_.ingress.submit(std::move(publish), &from.session());
}

void ClientPublishes::receive(Connection& from, mqtt::PublicationView& publication) {
  Session& session = from.session();
  ++parts_.connections.counts(from.position).received;
  const bool is_sample =
      parts_.traffic.published(publication.tenant, session.client_id(), publication);
  if (!passes_checks(from, publication)) return;
  std::string restored;
  const session::Correlations* const correlations = session.correlations();
  const bool may_answer =
      correlations == nullptr ||
      correlations->take_answer(publication, session.unmounted(publication.topic), restored);
  if (is_sample) [[unlikely]]
    parts_.traffic.keep_value(from.identity(), session.client_id(), publication);
  if (session.limits().publisher_properties) [[unlikely]] {
    if (!add_publisher_properties(publication, {session.client_id(), from.identity()->user},
                                  loop_.node.shared.wall_time(), properties_) &&
        publication.info.qos != QoS::at_most_once)
      return void(refuse(from, publication, ReasonCode::quota_exceeded, kTooManyProperties));
  }
  if (!pass_on(from, publication)) return;
  if (from.sources != 0 && may_answer && parts_.direct.serves(from)) [[unlikely]]
    parts_.direct.published(from, publication);
  loop_.settle_pressed(session);
  if (publication.topic.size() + publication.properties.size() < kLargeHeadBytes) [[likely]]
    return;
  if (loop_.dispatch.has_batches()) loop_.send_batches(&session);
  parts_.nodes.burst_done(session);
}

}  // namespace skald::broker
