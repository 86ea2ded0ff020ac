#include "mqtt/protocol/client/client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/keys.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/final_refusal.h"

namespace skald::client {

using codec::PacketType;
using codec::ReasonCode;
using Kind = Event::Kind;

namespace {

/// Returns the byte at offset `at`, or 0 if `body` is too short.
std::uint8_t byte_at(std::string_view body, std::size_t at) {
  return at < body.size() ? static_cast<std::uint8_t>(body[at]) : std::uint8_t{0};
}

std::uint16_t number_at(std::string_view body, std::size_t at) {
  if (body.size() < at + 2) return 0;
  return static_cast<std::uint16_t>(byte_at(body, at) << 8 | byte_at(body, at + 1));
}

void read_explanation(const codec::Frame& frame, Event& to) {
  const auto decoded = codec::decode_control(frame, codec::Version::v5);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  if (packet == nullptr) return;
  const auto& ack = std::get<codec::Ack>(*packet);
  to.remote_text = config::escaped(ack.reason_string.value_or(""));
  for (const auto& [name, value] : ack.user_properties)
    to.is_final |= name == mqtt::kRefusalProperty && value == mqtt::kFinalRefusal;
}

Event broken(const char* why, ReasonCode reason = ReasonCode::malformed_packet) {
  return {.kind = Kind::broken, .reason = reason, .why = why};
}

}  // namespace

void Client::connect(const codec::Connect& packet) {
  *this = Client(name_);
  link.version = packet.version;
  keep_alive_s_ = packet.keep_alive_s;
  codec::encode(packet, out_);
}

/// After an error, send no DISCONNECT in MQTT 3. There the packet has no reason code, so the broker
/// would treat it as a clean close and discard the will.
void Client::disconnect(ReasonCode reason, std::optional<std::uint32_t> session_expiry_s) {
  if (!std::exchange(accepted_, false)) return out_.clear();
  if (link.version != codec::Version::v5 && reason != ReasonCode::success) return;
  codec::Disconnect packet;
  packet.reason = reason;
  packet.session_expiry_s = session_expiry_s;
  send(packet);
}

/// Accepts packets of any size, because the broker may not know or respect the client's limit.
Event Client::read(std::string_view in) {
  heard_ |= in.size() > unfinished_;
  const codec::FrameResult next = codec::next_frame(in, std::size_t{codec::kMaxVarint} + 5);
  unfinished_ = next.status == codec::FrameStatus::need_more ? in.size() : 0;
  if (next.status == codec::FrameStatus::need_more) return {};
  if (next.status != codec::FrameStatus::complete) return broken(" sends data that is not MQTT");
  Event event = accepted_ ? on_packet(next.frame) : on_connack(next.frame);
  event.frame = next.frame;
  if (event.kind == Kind::pong && !pings_.empty()) pings_.pop_front();
  return open_ > 0 ? on_answer(std::move(event)) : event;
}

Event Client::on_connack(const codec::Frame& frame) {
  if (frame.type() != PacketType::connack) return broken(" sends no CONNACK");
  const auto decoded = codec::decode_control(frame, link.version);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  if (packet == nullptr) {
    // This may be a refusal from an MQTT 3 broker, which does not parse as an MQTT 5 CONNACK. In
    // MQTT 3, return code 3 means "server unavailable".
    return broken(" sends a malformed CONNACK", number_at(frame.body, 0) == 3
                                                    ? ReasonCode::server_unavailable
                                                    : ReasonCode::unsupported_protocol_version);
  }
  const auto& connack = std::get<codec::Connack>(*packet);
  if (codec::is_error(connack.reason)) {
    return {.kind = Kind::refused,
            .reason = connack.reason,
            .why = std::string(" refuses ") + name_ + ": " + codec::name(connack.reason),
            .remote_text = config::escaped(connack.reason_string.value_or(""))};
  }
  accepted_ = true;
  keep_alive_s_ = connack.server_keep_alive_s.value_or(keep_alive_s_);
  link = {.version = link.version,
          .fresh = !connack.session_present,
          .max_packet = connack.maximum_packet_size.value_or(link.max_packet),
          .max_qos = connack.maximum_qos.value_or(link.max_qos),
          .retains = connack.retain_available.value_or(true),
          .takes_subscription_ids = connack.subscription_identifiers_available.value_or(true),
          .receive_maximum = connack.receive_maximum.value_or(link.receive_maximum),
          .session_expiry_s = connack.session_expiry_s,
          .states_receive_maximum = connack.receive_maximum.has_value()};
  return {.kind = Kind::accepted, .user_properties = connack.user_properties};
}

/// Turns a packet that follows CONNACK into an Event. Acks bypass the strict decoder, because some
/// brokers send reason codes that the standard does not allow there.
Event Client::on_packet(const codec::Frame& frame) {
  const std::uint16_t id = number_at(frame.body, 0);
  const auto reason_at = [&](std::size_t at) { return ReasonCode{byte_at(frame.body, at)}; };
  const PacketType type = frame.type();
  if (type == PacketType::publish) return {.kind = Kind::message};
  if (type >= PacketType::puback && type <= PacketType::pubcomp) {
    if (id == 0) return broken(" sends an ack without a packet id");
    const bool has_reason = link.version == codec::Version::v5;
    Event ack{
        .kind = Kind::ack, .id = id, .reason = has_reason ? reason_at(2) : ReasonCode::success};
    if (codec::is_error(ack.reason)) read_explanation(frame, ack);
    return ack;
  }
  if (type == PacketType::suback && frame.body.size() >= 3) {
    return {.kind = Kind::suback, .id = id, .reason = reason_at(frame.body.size() - 1)};
  }
  if (type == PacketType::unsuback && frame.body.size() >= 4)
    return {.kind = Kind::other, .id = id, .reason = reason_at(frame.body.size() - 1)};
  if (type == PacketType::suback || type == PacketType::unsuback)
    return {.kind = Kind::other, .id = id};
  if (type == PacketType::pingresp) return {.kind = Kind::pong};
  if (type != PacketType::disconnect) return broken(" sends an unexpected packet");
  const auto decoded = codec::decode_control(frame, link.version);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  const auto words = packet ? std::get<codec::Disconnect>(*packet).reason_string : std::nullopt;
  return {.kind = Kind::closed,
          .reason = reason_at(0),
          .why = std::string(" ends the connection: ") + codec::name(reason_at(0)),
          .remote_text = config::escaped(words.value_or(""))};
}

Event Client::on_answer(Event event) {
  if (event.kind != Kind::ack && event.kind != Kind::suback) return event;
  if (event.frame.type() == PacketType::pubrel) return event;  // belongs to an incoming message
  const bool goes_on = event.frame.type() == PacketType::pubrec && !codec::is_error(event.reason);
  if (goes_on) send(PacketType::pubrel, event.id);
  if (!goes_on) --open_;
  event.kind = goes_on ? Kind::other : Kind::done;
  return event;
}

bool Client::decode(const Event& message, codec::PublishView& out, codec::DecodeError& error) {
  const codec::Frame& frame = message.frame;
  subscription_ids_.clear();
  if (codec::decode_server_publish(frame, link.version, out, scratch_, subscription_ids_, error)) {
    return true;
  }
  out.qos = static_cast<codec::QoS>(frame.flags() >> 1 & 3);
  out.packet_id = number_at(frame.body, 2 + std::size_t{number_at(frame.body, 0)});
  return false;
}

std::uint16_t Client::begin_request() {
  ++open_;
  return last_id_ = static_cast<std::uint16_t>(last_id_ % 0xFFFF + 1);
}

std::uint16_t Client::request(codec::PublishHead head, std::string_view payload) {
  if (head.qos != codec::QoS::at_most_once) head.packet_id = begin_request();
  send(head, payload);
  return head.packet_id;
}

void Client::request(codec::Subscribe packet) {
  packet.packet_id = begin_request();
  send(std::move(packet));
}

void Client::send(const codec::PublishHead& head, std::string_view payload) {
  codec::encode_publish_head(head, payload.size(), link.version, out_);
  out_.append(payload);
}

void Client::send(PacketType ack, std::uint16_t id, ReasonCode reason) {
  if (reason == ReasonCode::success) return codec::encode_plain_ack(ack, id, out_);
  send(codec::Ack{ack, id, reason, {}, {}});
}

bool Client::set_acknowledged(std::uint64_t bytes) {
  const bool moves = bytes > acknowledged_ && (pings_.empty() || acknowledged_ < pings_.front());
  acknowledged_ = std::max(acknowledged_, bytes);
  heard_ |= moves;
  return moves;
}

void Client::ping() {
  constexpr std::size_t kPingsMax = 1024;
  if (pings_.size() < kPingsMax) pings_.push_back(taken_ + out_.size());
  send(codec::Pingreq{});
}

bool Client::is_ping_due(std::uint64_t now_ms, bool& heard) {
  if (!accepted_ || keep_alive_s_ == 0) return false;
  if (!ping_ms_) ping_ms_ = now_ms;
  if (now_ms - *ping_ms_ < keep_alive_s_ * std::uint64_t{500}) return false;
  ping_ms_ = now_ms;
  heard = std::exchange(heard_, false);
  return true;
}

}  // namespace skald::client
