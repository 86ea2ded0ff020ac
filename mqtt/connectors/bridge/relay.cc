#include "mqtt/connectors/bridge/relay.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/codec/utf8.h"

namespace skald::bridge {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;

namespace {

/// True if the refusal is temporary, so that the broker may accept the same message later.
bool may_change_its_mind(ReasonCode reason) {
  return codec::passes_by_itself(reason) || reason == ReasonCode::quota_exceeded ||
         reason == ReasonCode::implementation_specific_error ||
         reason == ReasonCode::packet_identifier_in_use;
}

/// True if the message is within the packet size limit of `link`. Adding the bridge's topic prefix
/// may have pushed it over the limit.
bool fits(const codec::PublishHead& head, std::size_t payload_size, const Link& link) {
  constexpr std::size_t kOtherFields = 32;
  const std::size_t most =
      head.topic.size() + head.forward_properties.size() + payload_size + kOtherFields;
  return most <= codec::kMaxVarint &&
         codec::publish_size(head, payload_size, link.version) <= link.max_packet;
}

/// Describes a PUBLISH for PendingRequests, which recognizes a resent message by its topic and
/// payload. QoS 0 messages are never resent, so all of those on one topic count as the same
/// request.
Request request_of(const codec::PublishHead& head, std::string_view payload) {
  const bool acked = head.qos != QoS::at_most_once;
  const std::uint64_t content = acked ? std::hash<std::string_view>{}(payload) : 0;
  Request request = Request::of(Request::Kind::message, acked ? head.packet_id : std::uint16_t{0},
                                head.topic, 2 * content + (head.retain ? 1 : 0));
  request.retains = head.retain;
  request.bytes = head.topic.size() + payload.size();
  return request;
}

std::string message_on(std::string_view topic) {
  return Request::of(Request::Kind::message, 0, topic).text();
}

}  // namespace

Relay::Relay(const Settings& settings)
    : topics_(settings.options, settings.level),
      tenant_(settings.tenant()),
      stored_(settings.retained),
      was_erased_(settings.was_erased),
      state_topic_(settings.local_state_topic()),
      watches_(PendingRequests(settings.options.set_aside_after),
               PendingRequests(settings.options.set_aside_after)),
      subscribers_(Subscriber(Side::local, topics_), Subscriber(Side::remote, topics_)) {}

void Relay::forget() {
  retained_.forget();
  for (const Side side : {Side::local, Side::remote}) {
    watches_[side].forget();
    subscribers_[side].forget();
    unacked_[side].clear();
    lowered_[side].reset();
    held_[side].set();
  }
}

void Relay::begin(std::uint64_t now_ms) {
  for (const Side side : {Side::local, Side::remote}) {
    releasing_[side].reset();
    received_[side].clear();
    watches_[side].begin(now_ms);
  }
  copies_ = {};
  began_ms_ = former_ms_ = now_ms;
  if (link_to(Side::remote).fresh) retained_.forget();
  retained_.begin(watches_[Side::remote].pongs(), now_ms);
}

Relay::Outcome Relay::take(Side from, const client::Event& event, bool may_wait,
                           std::uint64_t now_ms) {
  const Arrival arrival{from, may_wait, now_ms};
  const PacketType type = event.frame.type();
  if (type == PacketType::publish) return publish(arrival, event);
  if (type == PacketType::pubrel) return released(arrival, event.id);
  if (type == PacketType::pubcomp) {
    completed(from, event.id);
  } else {
    codec::is_error(event.reason) ? refused(arrival, event) : accepted(from, event);
  }
  return {};
}

// -- messages

Relay::Outcome Relay::publish(const Arrival& arrival, const client::Event& event) {
  const Side from = arrival.from;
  codec::PublishView message;
  codec::DecodeError error;
  if (!clients_[from].decode(event, message, error)) {
    // Ack a malformed message if it has a packet id. Otherwise the broker would repeat it for ever.
    std::string text = std::string(name_of(from)) + " sends a malformed message: " + error.message;
    const bool has_id = message.qos <= QoS::exactly_once && message.packet_id != 0;
    if (message.qos != QoS::at_most_once && !has_id) return {.trouble = std::move(text)};
    const bool has_topic = !message.topic.empty() && codec::is_topic_name(message.topic);
    message.forward_properties = {};
    message.payload = event.frame.bytes;
    give_up(from, message, has_topic ? message.topic : "malformed", text);
    return {};
  }
  const std::optional<TopicMap::Translation> name =
      topics_.translate(from, message.topic, clients_[from].subscription_ids());
  if (from == Side::remote && name && name->is_former) former_ms_ = arrival.now_ms;
  if (from == Side::local && message.retain) retained_.retained_seen(arrival.now_ms);
  const bool stale = from == Side::local && message.retain && message.qos == QoS::at_most_once &&
                     retained_.is_stale(message.topic, message.payload);
  const auto letter = unacked_[from].extract(message.packet_id);
  const bool is_stored = letter && message.dup && letter.mapped()->payload() == message.payload;
  if (stale || is_stored ||
      subscribers_[from].is_copy(message.topic, clients_[from].subscription_ids())) {
    acknowledge(from, message.qos, message.packet_id);
  } else if (!name) {
    give_up(from, message, message.topic,
            "no line of `topics` matches " + message_on(message.topic));
  } else if (name->topic.empty() || name->topic.size() > 0xFFFF) {
    give_up(from, message, message.topic,
            message_on(message.topic) + " has no valid topic with the other prefix");
  } else if (from == Side::remote && name->topic == state_topic_) {
    give_up(from, message, name->topic,
            message_on(message.topic) + " would replace the state of the bridge");
  } else if (from == Side::remote && is_known_copy(message, name->topic)) {
    copies_.seen(message.topic, arrival.now_ms);
    acknowledge(from, message.qos, message.packet_id);
  } else {
    return pass_on(arrival, message, *name);
  }
  return {};
}

/// True for a copy that the node has erased, or retains already and for about as long. An old
/// session may have queued live messages of QoS 1 and 2, which look the same.
bool Relay::is_known_copy(const codec::PublishView& message, std::string_view local_topic) const {
  constexpr std::uint64_t kRoundingS = 2;
  if (!message.retain || !copies_.is_copy(message.topic) ||
      (message.qos != QoS::at_most_once && !link_to(Side::remote).fresh))
    return false;
  const auto [stored, left_s] = stored_(local_topic);
  if (!stored) return was_erased_(local_topic);
  return stored.has_payload(message.payload) &&
         stored->properties().starts_with(message.forward_properties) &&
         left_s.has_value() == message.message_expiry_s.has_value() &&
         (!left_s || (*left_s > 0 && *left_s + kRoundingS >= *message.message_expiry_s));
}

Relay::Outcome Relay::pass_on(const Arrival& arrival, const codec::PublishView& message,
                              const TopicMap::Translation& name) {
  const Side from = arrival.from;
  const Side to = other(from);
  const Link& link = link_to(to);
  // The node's own retained message on this topic may still be on its way to the other broker,
  // where it will replace this one. In that case, forward this message without RETAIN. Otherwise
  // each side would end up retaining the other side's value.
  const bool is_overtaken = from == Side::remote && message.retain && name.two_way &&
                            (watches_[from].retains(message.topic) ||
                             retained_.is_on_its_way(name.topic, watches_[from].pongs()));
  // A message in its last moment has an interval of 0, which Mosquitto 2.0 reads as "for ever".
  std::optional<std::uint32_t> expiry_s = message.message_expiry_s;
  if (from == Side::local && expiry_s == 0U) expiry_s = 1;
  const codec::PublishHead head{.topic = name.topic,
                                .forward_properties = message.forward_properties,
                                .subscription_ids = {},
                                .message_expiry_s = expiry_s,
                                .packet_id = message.packet_id,
                                .qos = std::min(message.qos, link.max_qos),
                                .dup = message.dup && link.max_qos != QoS::at_most_once,
                                .retain = message.retain && link.retains && !is_overtaken};
  Request request = request_of(head, message.payload);
  const std::string_view local_topic = from == Side::local ? message.topic : name.topic;
  if (!fits(head, message.payload.size(), link)) {
    give_up(from, message, local_topic, request.text() + " is too large for " + name_of(to));
    return {};
  }
  if (message.qos == QoS::at_most_once && clients_[to].output().size() > kOutputHigh) {
    // Let a retained message wait instead of dropping it, because nothing would send it again.
    if (message.retain && from == Side::local && arrival.may_wait) return {.waits = true};
    ++passages_[from].dropped;
    return {};
  }
  if (watches_[to].is_set_aside(request, arrival.now_ms)) {
    ++passages_[from].set_aside;
    give_up(from, message, local_topic,
            request.text() + " makes " + name_of(to) + " close the connection");
    return {};
  }
  if (watches_[to].holds_back(request)) return {};
  if (arrival.may_wait && !watches_[to].admits(request, arrival.now_ms)) return {.waits = true};
  if (request.id != 0) request.message = copy_of(message, local_topic);
  watches_[to].sent(std::move(request), arrival.now_ms);
  ++passages_[from].passed;
  if (from == Side::remote && message.retain) copies_.seen(message.topic, arrival.now_ms);
  clients_[to].send(head, message.payload);
  of_qos_2_[to][message.packet_id] = message.qos == QoS::exactly_once;
  lowered_[to].reset(message.packet_id);
  if (head.qos == QoS::exactly_once) held_[to].set(message.packet_id);
  if (head.qos == QoS::at_most_once) acknowledge(from, message.qos, message.packet_id);
  if (message.retain && !is_overtaken) remember_retained(from, message, name);
  return {};
}

void Relay::remember_retained(Side from, const codec::PublishView& message,
                              const TopicMap::Translation& name) {
  if (name.two_way) retained_.crossed(from, from == Side::local ? message.topic : name.topic);
  if (from == Side::remote) return retained_.replaced(name.topic);
  if (message.qos != QoS::at_most_once) return retained_.replaced(message.topic);
  retained_.passed(message.topic, message.payload, watches_[Side::remote].confirm(name.two_way));
}

mqtt::PublicationRef Relay::copy_of(const codec::PublishView& message,
                                    std::string_view topic) const {
  mqtt::PublicationInfo info;
  info.qos = message.qos;
  info.retain = message.retain;
  if (message.message_expiry_s) info.expiry_ms = *message.message_expiry_s * 1000ULL + 1;
  return mqtt::Publication::make(info, tenant_, topic, message.forward_properties, message.payload);
}

/// For a message that can never be forwarded. `topic` is for its dead letter.
void Relay::give_up(Side from, const codec::PublishView& message, std::string_view topic,
                    const std::string& why) {
  if (message.qos != QoS::at_most_once)
    return add_dead_letter(from, message.packet_id, copy_of(message, topic), why);
  ++passages_[from].dropped;
  refusal_ = why + "; it is dropped";
}

void Relay::add_dead_letter(Side from, std::uint16_t id, mqtt::PublicationRef message,
                            const std::string& why) {
  dead_letters_.push_back({std::move(message), why, from, id, began_ms_});
}

void Relay::stored(const DeadLetter& letter, bool is_connected) {
  ++passages_[letter.from].dead_letters;
  refusal_ = letter.reason + "; it becomes a dead letter";
  if (is_connected) return acknowledge(letter.from, letter.message->info().qos, letter.packet_id);
  unacked_[letter.from][letter.packet_id] = letter.message;
}

/// Acks a message for which the receiving broker will send no ack, such as a dead letter. With
/// QoS 2, that broker may still hold the packet id from an earlier attempt. If so, the sender's
/// PUBREL will be forwarded to release the id.
void Relay::acknowledge(Side from, QoS qos, std::uint16_t id) {
  if (qos == QoS::at_least_once) clients_[from].send(PacketType::puback, id);
  if (qos != QoS::exactly_once) return;
  lowered_[other(from)][id] = !held_[other(from)][id];
  clients_[from].send(PacketType::pubrec, id);
}

// -- acks

Relay::Outcome Relay::released(const Arrival& arrival, std::uint16_t id) {
  const Side to = other(arrival.from);
  Request request = Request::of(Request::Kind::release, id, {}, id);
  if (link_to(to).max_qos != QoS::exactly_once || lowered_[to][id] ||
      watches_[to].is_set_aside(request, arrival.now_ms)) {
    clients_[arrival.from].send(PacketType::pubcomp, id);
    return {};
  }
  if (arrival.may_wait && !watches_[to].admits(request, arrival.now_ms)) return {.waits = true};
  if (auto topic = received_[to].extract(id)) request.name = std::move(topic.mapped());
  watches_[to].sent(std::move(request), arrival.now_ms);
  clients_[to].send(PacketType::pubrel, id);
  return {};
}

void Relay::completed(Side from, std::uint16_t id) {
  held_[from].reset(id);
  watches_[from].answered(Request::Kind::release, id);
  if (!releasing_[from][id]) clients_[other(from)].send(PacketType::pubcomp, id);
  releasing_[from].reset(id);
}

/// Handles a PUBACK or PUBREC without an error.
void Relay::accepted(Side from, const client::Event& ack) {
  const std::uint16_t id = ack.id;
  PacketType type = ack.frame.type();
  if (const Request* message = watches_[from].find(id)) watches_[from].accepted(*message);
  std::string topic = watches_[from].answered(Request::Kind::message, id);
  // A PUBACK ends the handshake with this broker, even for a QoS 2 message. RabbitMQ does not
  // support QoS 2 and answers with PUBACK. In MQTT 3.1.1, it cannot tell us so in advance.
  const bool ends_here = type == PacketType::puback;
  if (ends_here) held_[from].reset(id);
  if (of_qos_2_[from][id]) {
    lowered_[from][id] = ends_here;
    if (!ends_here) received_[from][id] = std::move(topic);
    type = PacketType::pubrec;
  } else if (type == PacketType::pubrec && !topic.empty()) {  // PUBREC for a QoS 1 message
    releasing_[from].set(id);
    clients_[from].send(PacketType::pubrel, id);
    type = PacketType::puback;
  }
  clients_[other(from)].send(type, id);
}

/// Handles one with an error. The sender never learns of it, because it would drop the message. If
/// the message has to wait, the connection stays open for the opposite direction.
void Relay::refused(const Arrival& arrival, const client::Event& ack) {
  const Side by = arrival.from;
  PendingRequests& pending = watches_[by];
  const Request* message = pending.find(ack.id);
  if (message == nullptr) return;
  // The words of another broker may quote a payload, so they must not reach the log.
  const bool has_words = by == Side::local && !ack.remote_text.empty();
  const std::string why = " refuses " + message->text() + ": " + codec::name(ack.reason) +
                          (has_words ? " (" + ack.remote_text + ")" : "");
  if (!ack.is_final && may_change_its_mind(ack.reason))
    return pending.hold(why, true, arrival.now_ms);
  // A broker that denies everything has a wrong ACL, or the bridge a wrong login.
  if (by == Side::remote && ack.reason == ReasonCode::not_authorized && !pending.denied(*message))
    return pending.hold(why, false, arrival.now_ms);
  held_[by].reset(ack.id);
  add_dead_letter(other(by), ack.id, message->message, name_of(by) + why);
  pending.answered(Request::Kind::message, ack.id);
}

}  // namespace skald::bridge
