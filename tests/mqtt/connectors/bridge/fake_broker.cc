#include "tests/mqtt/connectors/bridge/fake_broker.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;

void FakeBroker::accept() {
  cut();
  connected_ = true;
  ++connections;
}

void FakeBroker::cut() {
  connected_ = closes_ = greeted_ = false;
  std::erase_if(queue_,
                [](const Message& one) { return one.qos == QoS::at_most_once && one.retain; });
  output_.clear();
}

void FakeBroker::lose_session() {
  cut();
  has_session_ = false;
  open_.clear();
  queue_.clear();
  held_.clear();
  subscriptions.clear();
  last_id_ = 0;
}

void FakeBroker::provide(const std::string& filter) {
  has_session_ = true;
  subscriptions = {{std::string(kReleaseNote), {}}, {filter, {.qos = QoS::exactly_once}}};
}

void FakeBroker::route(const Message& message) {
  if (message.retain) retained[message.topic] = {message, false};
  for (const auto& entry : subscriptions) offer_to(entry, message);
}

/// Like Mosquitto, this broker sends one copy for each matching subscription.
void FakeBroker::offer_to(const codec::Subscribe::Entry& entry, Message message) {
  message.qos = std::min(message.qos, entry.options.qos);
  message.subscription_id = subscription_ids_[entry.filter];
  const bool kept = greeted_ || message.qos != QoS::at_most_once;
  if (kept && topic::matches(entry.filter, message.topic)) offer(std::move(message));
}

void FakeBroker::take(std::string_view packet) {
  if (closes_) return;
  const codec::FrameResult next = codec::next_frame(packet, packet.size());
  BOOST_REQUIRE(next.status == codec::FrameStatus::complete);
  if (next.frame.type() == PacketType::publish) return on_publish(next.frame);
  const auto decoded = codec::decode_control(next.frame, version());
  if (const auto* error = std::get_if<codec::DecodeError>(&decoded)) BOOST_FAIL(error->message);
  const auto& control = std::get<codec::ControlPacket>(decoded);
  if (const auto* connect = std::get_if<codec::Connect>(&control)) return on_connect(*connect);
  BOOST_REQUIRE(greeted_);
  if (const auto* ack = std::get_if<codec::Ack>(&control)) on_ack(*ack);
  if (std::holds_alternative<codec::Pingreq>(control)) send(codec::Pingresp{});
  if (const auto* subscribe = std::get_if<codec::Subscribe>(&control)) on_subscribe(*subscribe);
  if (const auto* gone = std::get_if<codec::Unsubscribe>(&control)) {
    unsubscribe(gone->filters.at(0));
    send(codec::Unsuback{gone->packet_id, {ReasonCode::success}, {}, {}});
  }
}

void FakeBroker::unsubscribe(const std::string& filter) {
  std::erase_if(subscriptions, [&filter](const auto& one) { return one.filter == filter; });
}

void FakeBroker::on_subscribe(const codec::Subscribe& subscribe) {
  const codec::Subscribe::Entry& entry = subscribe.entries.at(0);
  closes_ = entry.filter == closes_at_filter;
  if (entry.filter == refuses_filter) {
    return send(codec::Suback{subscribe.packet_id, {ReasonCode::unspecified_error}, {}, {}});
  }
  if (closes_) return;
  const bool known =
      std::ranges::count(subscriptions, entry.filter, &codec::Subscribe::Entry::filter) > 0;
  unsubscribe(entry.filter);
  subscriptions.push_back(entry);
  subscription_ids_[entry.filter] = subscribe.subscription_id;
  send(codec::Suback{subscribe.packet_id, {static_cast<ReasonCode>(entry.options.qos)}, {}, {}});
  const codec::RetainHandling handling = entry.options.retain_handling;
  if (handling == codec::RetainHandling::do_not_send) return;
  for (const auto& [name, one] : retained) {
    const bool again = known && handling == codec::RetainHandling::send_if_new;
    const bool qos_0 = std::min(one.message.qos, entry.options.qos) == QoS::at_most_once;
    if (again && !(repeats_only_qos_0 && qos_0)) continue;
    if (!one.of_client || !entry.options.no_local) offer_to(entry, one.message);
  }
}

void FakeBroker::on_connect(const codec::Connect& connect) {
  hello = connect;
  closes_ = closes_next > 0;
  if (closes_) {
    --closes_next;
    return;
  }
  if (const std::optional<std::string> bytes = greets ? greets(connect) : std::nullopt) {
    closes_ = !bytes->empty();
    if (closes_) output_.push_back(*bytes);
    return;
  }
  codec::Connack connack;
  if (connect.version > newest || (connect.bridge && !takes_bridge_bit)) {
    connack.reason = ReasonCode::unsupported_protocol_version;
    hello->version = newest;
    return send(connack);
  }
  greeted_ = true;
  if (connect.clean_start) {
    has_session_ = false;
    subscriptions.clear();
  }
  connack.session_present = has_session_;
  connack.maximum_qos = max_qos;
  if (describes_session) {
    LocalSession told{last_id_ > 0, !held_.empty()};
    for (const auto& entry : subscriptions) told.filters.push_back(entry.filter);
    connack.user_properties = told.to_properties();
  }
  has_session_ = true;
  send(connack);
  for (const Open& open : open_) {
    if (!open.received) {
      send(open, true);
      continue;
    }
    codec::Ack release;
    release.type = PacketType::pubrel;
    release.packet_id = open.id;
    send(release);
  }
}

void FakeBroker::on_publish(const codec::Frame& frame) {
  codec::PublishView message;
  std::string scratch;
  codec::DecodeError error;
  BOOST_REQUIRE(codec::decode_publish(frame, version(), message, scratch, error));
  const Message got{std::string(message.topic), std::string(message.payload), message.qos,
                    message.retain};
  closes_ = closes_at && closes_at(got);
  if (answers) answer = answers(got);
  if (closes_ || got.topic == ignores_topic) return;
  if (pubrecs_qos_1 && message.qos == QoS::at_least_once) message.qos = QoS::exactly_once;
  if (pubacks_qos_2) message.qos = std::min(message.qos, QoS::at_least_once);
  if (message.topic.starts_with(topic::kBridgeStates)) {
    states.emplace_back(message.payload);
  } else if (answer == ReasonCode::success &&
             (message.qos != QoS::exactly_once || held_.insert(message.packet_id).second)) {
    published.push_back(got);
    if (got.retain) retained[got.topic] = {got, true};
  }
  if (message.qos == QoS::at_most_once) return;
  codec::Ack ack;
  ack.type = message.qos == QoS::at_least_once ? PacketType::puback : PacketType::pubrec;
  ack.packet_id = message.packet_id;
  if (!codec::is_error(answer)) return send(ack);
  // Encode by hand, because the encoder accepts only valid reason codes.
  output_.push_back({static_cast<char>(static_cast<unsigned>(ack.type) << 4), 3,
                     static_cast<char>(ack.packet_id >> 8), static_cast<char>(ack.packet_id),
                     static_cast<char>(answer)});
}

void FakeBroker::on_ack(const codec::Ack& ack) {
  if (ack.type == PacketType::pubrel) {
    closes_ = pubacks_qos_2;
    if (closes_ || (ignores_unknown_pubrel && !held_.contains(ack.packet_id))) return;
    codec::Ack done;
    done.type = PacketType::pubcomp;
    done.packet_id = ack.packet_id;
    if (held_.erase(ack.packet_id) == 0) done.reason = ReasonCode::packet_identifier_not_found;
    return send(done);
  }
  const auto open = std::find_if(open_.begin(), open_.end(),
                                 [&ack](const Open& one) { return one.id == ack.packet_id; });
  BOOST_REQUIRE_MESSAGE(open != open_.end(), "an ack for nothing");
  if (ack.type == PacketType::pubrec && !codec::is_error(ack.reason)) {
    BOOST_REQUIRE(open->message.qos == QoS::exactly_once);
    open->received = true;
    codec::Ack release;
    release.type = PacketType::pubrel;
    release.packet_id = ack.packet_id;
    return send(release);
  }
  if (ack.type == PacketType::pubcomp) BOOST_REQUIRE(open->received);
  open_.erase(open);
}

void FakeBroker::work() {
  const std::uint16_t most = std::min(window, hello ? hello->receive_maximum : window);
  while (greeted_ && !closes_ && !queue_.empty() && open_.size() < most) {
    Open open{.message = queue_.front()};
    queue_.pop_front();
    if (open.message.qos != QoS::at_most_once) open.id = ++last_id_;
    send(open, false);
    if (open.id != 0) open_.push_back(open);
  }
}

void FakeBroker::send(const Open& open, bool dup) {
  codec::PublishHead head;
  head.topic = open.message.topic;
  head.packet_id = open.id;
  head.qos = open.message.qos;
  head.dup = dup;
  head.retain = open.message.retain;
  const std::uint32_t& id = open.message.subscription_id;
  head.subscription_ids = {&id, id == 0 ? 0U : 1U};
  std::string& packet = output_.emplace_back();
  codec::encode_publish_head(head, open.message.payload.size(), version(), packet);
  packet += open.message.payload;
}

void FakeBroker::send(const codec::ControlPacket& packet) {
  codec::encode(packet, version(), output_.emplace_back());
}

}  // namespace skald::bridge
