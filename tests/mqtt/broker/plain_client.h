// A client of a simulated node that sends any packet, and keeps what it receives. Unlike
// sim::MqttConnection it writes no history, and it can be one of the node's own clients.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "tests/mqtt/broker/world.h"

namespace skald::broker {

class PlainClient final : public sim::MqttClientEnd {
 public:
  struct Options {
    std::string id;
    std::uint32_t expiry_s = 0;
    std::uint16_t window = 100;
    codec::Version version = codec::Version::v5;
    auth::ClientKind kind = auth::ClientKind::network;
    bool has_all_rights = false;  ///< it uses an unrestricted listener
    std::optional<codec::Will> will{};
    std::uint16_t loop = 0;
  };

  /// Sends CONNECT. The node must not run after this object has ended.
  PlainClient(sim::MqttNode& node, Options options)
      : node_(node), options_(std::move(options)), inbox_(options_.version) {
    socket_ = node_.connect(options_.loop, *this);
    codec::Connect connect = session::testing::connect_of(options_.version, options_.id);
    connect.clean_start = options_.expiry_s == 0;
    connect.session_expiry_s = options_.expiry_s;
    connect.receive_maximum = options_.window;
    connect.will = options_.will;
    send(connect);
  }

  void send(const codec::ControlPacket& packet) {
    node_.write(socket_, session::testing::bytes_of(packet, options_.version));
  }
  /// Sends the packets in one write.
  void write(const std::vector<session::testing::Publish>& packets) {
    std::string bytes;
    for (const auto& one : packets) bytes += bytes_of(one, options_.version);
    node_.write(socket_, std::move(bytes));
  }
  void publish(const std::string& topic, const std::string& payload, QoS qos = QoS::at_least_once,
               bool retain = false) {
    const session::testing::Publish packet{
        .topic = topic, .payload = payload, .qos = qos, .packet_id = ++last_id_, .retain = retain};
    node_.write(socket_, bytes_of(packet, options_.version));
  }
  void subscribe(const std::string& filter, QoS qos = QoS::at_least_once) {
    codec::Subscribe packet;
    packet.packet_id = ++last_id_;
    packet.entries = {{filter, {.qos = qos}}};
    send(packet);
  }
  void unsubscribe(const std::string& filter) {
    codec::Unsubscribe packet;
    packet.packet_id = ++last_id_;
    packet.filters = {filter};
    send(packet);
  }
  void set_reading(bool reading) { node_.set_reading(socket_, reading); }
  /// Acknowledges the oldest messages that are open.
  void acknowledge(std::size_t most = SIZE_MAX) {
    for (; most > 0 && !open_.empty(); --most, open_.pop_front())
      send(session::testing::ack_of(codec::PacketType::puback, open_.front()));
  }
  /// Closes without DISCONNECT.
  void close() { node_.close(socket_, false); }
  /// The number of received messages with this text in their topic.
  std::size_t count(std::string_view text) const {
    return std::ranges::count_if(topics,
                                 [text](const std::string& one) { return one.contains(text); });
  }

  bool hangs = false;  ///< only acknowledge() answers messages
  bool is_closed = false;
  std::vector<std::string> topics;  ///< of the messages, or "UNSUBACK", as they have arrived
  std::vector<std::string> payloads;
  std::vector<codec::Ack> acks;

 private:
  void on_bytes(std::string_view bytes) override {
    inbox_.feed(bytes);
    for (const session::testing::Received& one : inbox_.take()) {
      if (const auto* message = std::get_if<session::testing::Message>(&one)) {
        topics.push_back(message->topic);
        payloads.push_back(message->payload);
        if (message->packet_id != 0) open_.push_back(message->packet_id);
      } else if (const auto* ack = std::get_if<codec::Ack>(&std::get<0>(one))) {
        acks.push_back(*ack);
      } else if (std::holds_alternative<codec::Unsuback>(std::get<0>(one))) {
        topics.push_back("UNSUBACK");
      }
    }
    SKALD_ASSERT(inbox_.fault().empty() && open_.size() <= options_.window);
    if (!hangs) acknowledge();
  }
  void on_closed() override { is_closed = true; }
  config::Anonymous listener() const override {
    return options_.has_all_rights ? config::Anonymous::unrestricted : config::Anonymous::standard;
  }
  auth::IdentityRef own_identity() const override {
    return options_.kind == auth::ClientKind::network ? nullptr
                                                      : auth::own_identity(options_.kind, "");
  }

  sim::MqttNode& node_;
  const Options options_;
  session::testing::Inbox inbox_;
  std::uint64_t socket_ = 0;
  std::uint16_t last_id_ = 0;
  std::deque<std::uint16_t> open_;
};

}  // namespace skald::broker
