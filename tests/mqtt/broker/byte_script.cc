#include "tests/mqtt/broker/byte_script.h"

#include <memory>
#include <utility>
#include <vector>

#include "tests/chaos/checker/check.h"
#include "tests/mqtt/broker/world.h"

namespace skald::broker {
namespace {

using codec::PacketType;
using codec::ReasonCode;
using codec::Version;
using session::testing::bytes_of;

constexpr sim::Micros kQuiet = 1500 * kMillisecond;

/// Reads the script one byte at a time. Returns zeros after the end.
class Bytes {
 public:
  explicit Bytes(std::string_view all) : rest_(all) {}

  bool empty() const { return rest_.empty(); }
  std::uint8_t next() {
    const std::string one = take(1);
    return one.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(one.front());
  }
  std::string take(std::size_t n) {
    const std::string taken(rest_.substr(0, n));
    rest_.remove_prefix(taken.size());
    return taken;
  }

 private:
  std::string_view rest_;
};

/// A secret that only the honest clients know. It is a hash of the script, so the script cannot
/// contain it.
std::string secret_of(std::string_view script) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : script) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return "s" + std::to_string(hash);
}

class HostileClient final : public sim::MqttClientEnd {
 public:
  HostileClient(sim::MqttNode& node, std::uint16_t loop, Version version)
      : node_(node), version_(version), socket_(node.connect(loop, *this)), inbox_(version) {}

  void write(std::string bytes) { node_.write(socket_, std::move(bytes)); }
  void send(const codec::ControlPacket& packet) { write(bytes_of(packet, version_)); }
  void send(const session::testing::Publish& publish) { write(bytes_of(publish, version_)); }
  /// Sends the CONNECT, which tells the broker the client's MQTT version.
  void connect(const codec::Connect& connect) {
    packet_max_ = connect.maximum_packet_size;
    send(codec::ControlPacket(connect));
    speaks_ = true;
  }
  void set_reading(bool reading) { node_.set_reading(socket_, reading); }
  void abort() { node_.close(socket_, true); }

  std::string fault;

 private:
  void on_bytes(std::string_view bytes) override {
    if (!speaks_) return;
    inbox_.feed(bytes);
    if (!inbox_.fault().empty()) fault = "stream to the hostile client: " + inbox_.fault();
    for (const session::testing::Received& received : inbox_.take()) {
      if (parted_) fault = "a packet behind DISCONNECT";
      const auto* message = std::get_if<session::testing::Message>(&received);
      if (message != nullptr && message->size > packet_max_) fault = "a packet above the maximum";
      const auto* packet = std::get_if<codec::ControlPacket>(&received);
      parted_ = packet != nullptr && std::holds_alternative<codec::Disconnect>(*packet);
    }
  }
  void on_closed() override {}

  sim::MqttNode& node_;
  const Version version_;
  const std::uint64_t socket_;
  session::testing::Inbox inbox_;
  std::size_t packet_max_ = 0;
  bool speaks_ = false;
  bool parted_ = false;
};

class Script {
 public:
  explicit Script(std::string_view script)
      : bytes_(script), secret_(secret_of(script)), world_(options()) {
    for (const char* name : {"a", "b"}) {
      const unsigned bits = bytes_.next();
      sim::MqttSession& session =
          world_.stage.session(secret_ + name, (bits & 1U) != 0 ? 3600 : 0, (bits & 6U) != 0);
      session.receive_maximum = static_cast<std::uint16_t>(1 + (bits >> 3) % 5);
      sessions_.push_back(&session);
      honest_.push_back(&world_.stage.connect(session));
    }
    new_hostile();
    world_.pass(kSecond);
  }

  std::string run() {
    for (int step = 0; step < 1000 && !bytes_.empty() && fault().empty(); ++step) one();
    for (sim::MqttConnection* client : honest_) client->set_reading(true);
    for (int i = 0; i < 100 && !is_at_rest() && fault().empty(); ++i) world_.pass(kSecond);
    if (std::string wrong = fault(); !wrong.empty()) return wrong;
    if (!is_at_rest()) return "an honest client is held up";
    for (sim::MqttConnection* client : honest_) client->drained(kQuiet);
    hostile_->abort();
    world_.pass(10 * kSecond);
    if (std::string unrest = world_.node.unrest(); !unrest.empty()) return "at the end: " + unrest;
    return judge();
  }

 private:
  sim::MqttNodeOptions options() {
    const unsigned bits = bytes_.next();
    sim::MqttNodeOptions options;
    options.loops = static_cast<std::uint16_t>(1 + (bits & 1U));
    options.socket_bytes = 1000;
    config::MqttOptions& mqtt = options.config.mqtt;
    mqtt.max_inflight = static_cast<std::uint16_t>(1 + (bits >> 1 & 7U));
    mqtt.receive_maximum = 20;
    mqtt.max_packet_size = 4096;
    mqtt.topic_alias_maximum = 3;
    mqtt.write_buffer_low = 300 + (bits >> 4) * 100U;
    mqtt.write_buffer_high = 8000;
    mqtt.max_queued_messages = 100'000;
    mqtt.slow_receiver_timeout_ms = 100;
    mqtt.publisher_credit = 1000;
    return options;
  }

  void new_hostile() {
    const unsigned bits = bytes_.next();
    static constexpr Version kVersions[] = {Version::v5, Version::v311, Version::v31, Version::v5};
    hostiles_.push_back(std::make_unique<HostileClient>(
        world_.node, static_cast<std::uint16_t>(bits >> 2 & 1U), kVersions[bits & 3U]));
    hostile_ = hostiles_.back().get();
    if ((bits & 128U) != 0) return;  // leave it to the script to send a CONNECT as raw bytes
    codec::Connect connect = session::testing::connect_of(kVersions[bits & 3U], "hostile");
    if (connect.version == Version::v5) {
      connect.receive_maximum = static_cast<std::uint16_t>(1 + (bits >> 4 & 3U));
      connect.maximum_packet_size = (bits & 64U) != 0 ? 100 : 10'000;
      connect.topic_alias_maximum = static_cast<std::uint16_t>(bits >> 3 & 1U);
    }
    hostile_->connect(connect);
  }

  std::string topic(unsigned bits) const {
    return secret_ + "/" + std::to_string(bits & 1U) + std::string((bits >> 1 & 7U) * 80, 't');
  }
  sim::MqttConnection& honest() { return *honest_[bytes_.next() % honest_.size()]; }

  void one() {
    switch (bytes_.next() % 16) {
      case 0:
      case 1:
      case 2: {
        const unsigned bits = bytes_.next();
        sim::MqttConnection& client = *honest_[bits >> 7];
        if (client.room() > 0) client.publish(topic(bits), static_cast<QoS>((bits >> 4 & 7U) % 3));
        break;
      }
      case 3:
        honest().subscribe(filter(), {.qos = static_cast<QoS>(bytes_.next() % 3),
                                      .retain_handling = codec::RetainHandling::do_not_send});
        break;
      case 4:
        honest().unsubscribe(filter());
        break;
      case 5:
        honest().set_reading(bytes_.next() % 2 == 0);
        break;
      case 6:
      case 7:
      case 8:
      case 9: {
        const sim::Micros some = bytes_.next();
        world_.pass(some * some);
        break;
      }
      case 10:
        hostile_->write(bytes_.take(bytes_.next()));
        break;
      case 11:
        hostile_->set_reading(bytes_.next() % 2 == 0);
        break;
      default:
        hostile_packet();
        break;
    }
  }

  std::string filter() {
    static constexpr const char* kFilters[] = {"/0", "/1", "/+", "/#"};
    return secret_ + kFilters[bytes_.next() % std::size(kFilters)];
  }
  std::string hostile_filter() {
    static constexpr const char* kFilters[] = {
        "#", "+/+", "hostile/#", "$share/g/hostile/#", "$oshare/g/hostile/#", "$queue/g"};
    return kFilters[bytes_.next() % std::size(kFilters)];
  }

  void hostile_packet() {
    switch (bytes_.next() % 8) {
      case 0:
      case 1: {
        codec::Ack ack =
            session::testing::ack_of(static_cast<PacketType>(4 + bytes_.next() % 4),
                                     static_cast<std::uint16_t>(1 + bytes_.next() % 12));
        const bool first = ack.type == PacketType::puback || ack.type == PacketType::pubrec;
        if (bytes_.next() % 4 == 0) {
          ack.reason =
              first ? ReasonCode::unspecified_error : ReasonCode::packet_identifier_not_found;
        }
        hostile_->send(codec::ControlPacket(ack));
        break;
      }
      case 2:
        hostile_publish();
        break;
      case 3: {
        codec::Subscribe subscribe = session::testing::subscribe_of(hostile_filter());
        subscribe.entries.front().options.qos = static_cast<QoS>(bytes_.next() % 3);
        hostile_->send(codec::ControlPacket(subscribe));
        break;
      }
      case 4: {
        codec::Unsubscribe unsubscribe;
        unsubscribe.packet_id = 7;
        unsubscribe.filters.push_back(hostile_filter());
        hostile_->send(codec::ControlPacket(unsubscribe));
        break;
      }
      case 5:
        hostile_->send(codec::ControlPacket(codec::Pingreq{}));
        break;
      case 6:
        if (bytes_.next() % 4 == 0) hostile_->send(codec::ControlPacket(codec::Disconnect{}));
        break;
      default:
        if (hostiles_.size() > 8) break;
        hostile_->abort();
        new_hostile();
        break;
    }
  }

  void hostile_publish() {
    const unsigned bits = bytes_.next();
    const auto qos = static_cast<QoS>(bits % 3);
    const bool acked = qos != QoS::at_most_once;
    hostile_->send(session::testing::Publish{
        .topic = "hostile/x",
        .payload = std::string(bytes_.next() * 8U, 'h'),
        .qos = qos,
        .packet_id = acked ? static_cast<std::uint16_t>(1 + (bits >> 2) % 4) : std::uint16_t{0},
        .dup = (bits & 128U) != 0 && acked,
        .retain = (bits & 64U) != 0});
  }

  std::string fault() const {
    for (const sim::MqttConnection* client : honest_) {
      if (client->is_closed()) return "an honest client was thrown out";
    }
    for (const auto& client : hostiles_) {
      if (!client->fault.empty()) return client->fault;
    }
    return world_.stage.fault();
  }

  bool is_at_rest() const {
    for (std::size_t i = 0; i < honest_.size(); ++i) {
      if (!honest_[i]->is_open() || !sessions_[i]->outgoing.empty()) return false;
      if (honest_[i]->last_received() + kQuiet > world_.scheduler.now()) return false;
    }
    return true;
  }

  std::string judge() const {
    const auto history = checker::parse_history(world_.stage.history.text());
    if (!history.ok()) return history.error().message;
    checker::Options options;
    options.eps_us = 200 * kMillisecond;
    const checker::Report report = checker::check(*history, options);
    return report.total() == 0 ? "" : report.text(*history);
  }

  Bytes bytes_;
  const std::string secret_;
  World world_;
  std::vector<sim::MqttSession*> sessions_;
  std::vector<sim::MqttConnection*> honest_;
  std::vector<std::unique_ptr<HostileClient>> hostiles_;
  HostileClient* hostile_ = nullptr;
};

}  // namespace

std::string run_byte_script(std::string_view script) { return Script(script).run(); }

}  // namespace skald::broker
