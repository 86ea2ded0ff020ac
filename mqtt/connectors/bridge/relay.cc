#include "mqtt/connectors/bridge/relay.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/reasons.h"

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
  return head.topic.size() <= 0xFFFF && most <= codec::kMaxVarint &&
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
    : topics_(settings.options),
      stored_(settings.retained),
      state_topic_(settings.local_state_topic()),
      watches_(PendingRequests(settings.options.set_aside_after),
               PendingRequests(settings.options.set_aside_after)),
      subscribers_(Subscriber(Side::local, topics_), Subscriber(Side::remote, topics_)) {}

void Relay::forget() {
  retained_.forget();
  for (const Side side : {Side::local, Side::remote}) {
    watches_[side].forget();
    subscribers_[side].forget();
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
  former_ms_ = now_ms;
  if (link_to(Side::remote).fresh) retained_.forget();
  retained_.begin(watches_[Side::remote].pongs(), now_ms);
}

Relay::Outcome Relay::take(Side from, const client::Event& event, bool may_wait,
                           std::uint64_t now_ms) {
  const Arrival arrival{from, may_wait, now_ms};
  const PacketType type = event.frame.type();
  if (type == PacketType::publish) return publish(arrival, event);
  if (type == PacketType::pubrel) return released(arrival, event.id);
  if (type != PacketType::pubcomp) return acked(from, event);
  completed(from, event.id);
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
    drop(from, message, std::move(text));
    return {};
  }
  const std::optional<TopicMap::Translation> name =
      topics_.translate(from, message.topic, clients_[from].subscription_ids());
  if (from == Side::remote && name && name->is_former) former_ms_ = arrival.now_ms;
  if (from == Side::local && message.retain) retained_.retained_seen(arrival.now_ms);
  const bool stale = from == Side::local && message.retain && message.qos == QoS::at_most_once &&
                     retained_.is_stale(message.topic, message.payload);
  if (stale || subscribers_[from].is_copy(message.topic, clients_[from].subscription_ids())) {
    acknowledge(from, message);
  } else if (!name) {
    drop(from, message, "no line of `topics` matches " + message_on(message.topic));
  } else if (name->topic.empty()) {
    drop(from, message, message_on(message.topic) + " has no topic without its prefix");
  } else if (from == Side::remote && name->topic == state_topic_) {
    drop(from, message, message_on(message.topic) + " would replace the state of the bridge");
  } else if (from == Side::remote && is_known_copy(message, name->topic)) {
    copies_.seen(message.topic, arrival.now_ms);
    acknowledge(from, message);
  } else {
    return pass_on(arrival, message, *name);
  }
  return {};
}

/// True for a copy that the node retains already, and for about as long. An old session may have
/// queued live messages of QoS 1 and 2, which look the same.
bool Relay::is_known_copy(const codec::PublishView& message, std::string_view local_topic) const {
  constexpr std::uint64_t kRoundingS = 2;
  if (!message.retain || !copies_.is_copy(message.topic) ||
      (message.qos != QoS::at_most_once && !link_to(Side::remote).fresh))
    return false;
  const auto [stored, left_s] = stored_(local_topic);
  return stored && stored.has_payload(message.payload) &&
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
  if (!fits(head, message.payload.size(), link)) {
    drop(from, message, request.text() + " is too large for " + name_of(to));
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
    drop(from, message, request.text() + " is set aside");
    return {};
  }
  if (arrival.may_wait && !watches_[to].admits(request, arrival.now_ms)) return {.waits = true};
  watches_[to].sent(std::move(request), arrival.now_ms);
  ++passages_[from].passed;
  if (from == Side::remote && message.retain) copies_.seen(message.topic, arrival.now_ms);
  clients_[to].send(head, message.payload);
  of_qos_2_[to][message.packet_id] = message.qos == QoS::exactly_once;
  lowered_[to].reset(message.packet_id);
  if (head.qos == QoS::exactly_once) held_[to].set(message.packet_id);
  if (head.qos == QoS::at_most_once) acknowledge(from, message);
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

void Relay::drop(Side from, const codec::PublishView& message, std::string why) {
  ++passages_[from].dropped;
  if (message.qos != QoS::at_most_once) ++passages_[from].lost;
  refusal_ = std::move(why);
  acknowledge(from, message);
}

/// Acks a message for which the receiving broker will send no ack, such as a dropped message. With
/// QoS 2, that broker may still hold the packet id from an earlier attempt. If so, the sender's
/// PUBREL will be forwarded to release the id.
void Relay::acknowledge(Side from, const codec::PublishView& message) {
  if (message.qos == QoS::at_least_once) clients_[from].send(PacketType::puback, message.packet_id);
  if (message.qos != QoS::exactly_once) return;
  lowered_[other(from)][message.packet_id] = !held_[other(from)][message.packet_id];
  clients_[from].send(PacketType::pubrec, message.packet_id);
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

/// Handles a PUBACK or PUBREC.
Relay::Outcome Relay::acked(Side from, const client::Event& ack) {
  const std::uint16_t id = ack.id;
  PacketType type = ack.frame.type();
  ReasonCode reason = ack.reason;
  const Side to = other(from);
  const bool refused = codec::is_error(reason);
  const auto refusal = [&](std::string_view what) {
    // The words of another broker may quote a payload, so they must not reach the log.
    const bool has_words = from == Side::local && !ack.remote_text.empty();
    return std::string(name_of(from)).append(" refuses ").append(what) + ": " +
           codec::name(reason) + (has_words ? " (" + ack.remote_text + ")" : "");
  };
  if (refused && !ack.is_final && may_change_its_mind(reason))
    return {.trouble = refusal("a message")};
  std::string topic = watches_[from].answered(Request::Kind::message, id);
  if (refused) {
    refusal_ = refusal(message_on(topic));
    ++passages_[to].dropped;
    ++passages_[to].refused;
    ++passages_[to].lost;
  }
  // A refusal or a PUBACK ends the handshake with this broker, even for a QoS 2 message. RabbitMQ
  // does not support QoS 2 and answers with PUBACK. In MQTT 3.1.1, it cannot tell us so in advance.
  const bool ends_here = refused || type == PacketType::puback;
  if (ends_here) held_[from].reset(id);
  if (of_qos_2_[from][id]) {
    lowered_[from][id] = ends_here;
    if (!ends_here) received_[from][id] = std::move(topic);
    type = PacketType::pubrec;
  } else if (type == PacketType::pubrec && !topic.empty()) {  // PUBREC for a QoS 1 message
    releasing_[from][id] = !refused;
    if (!refused) clients_[from].send(PacketType::pubrel, id);
    type = PacketType::puback;
  }
  if (refused && !codec::reason_allowed(type, static_cast<std::uint8_t>(reason))) {
    reason = ReasonCode::unspecified_error;
  }
  clients_[to].send(type, id, refused ? reason : ReasonCode::success);
  return {};
}

}  // namespace skald::bridge
