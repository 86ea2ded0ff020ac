// A well-behaved MQTT client for the simulator. It records a history of its actions for the
// checker, in the format of tests/chaos/checker/history.h. It is the C++ counterpart of
// tools/chaoslib/client.py.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/codec/packets.h"
#include "tests/mqtt/broker/session/peer.h"
#include "tests/sim/engine/scheduler.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

inline constexpr std::uint32_t kNever = 0xFFFFFFFF;

/// The key `tn` of a history line, which the default tenant lacks.
inline std::string tenant_field(std::string_view tenant) {
  return tenant == auth::kDefaultTenant ? "" : " tn=" + std::string(tenant);
}

/// Collects the history lines of all clients in chronological order.
class MqttHistory {
 public:
  explicit MqttHistory(const Scheduler& scheduler) : scheduler_(scheduler) {}

  void log(const std::string& line) {
    text_ += std::to_string(scheduler_.now());
    text_ += ' ';
    text_ += line;
    text_ += '\n';
  }
  std::uint64_t new_connection() { return ++connections_; }
  std::uint64_t new_message() {
    sent_.push_back(scheduler_.now());
    return ++messages_;
  }
  /// The time since the message was published.
  Micros age(std::uint64_t message) const {
    return message == 0 || message > messages_ ? 0 : scheduler_.now() - sent_[message - 1];
  }
  std::uint64_t last_message() const { return messages_; }
  const std::string& text() const { return text_; }
  std::uint64_t acked = 0;  // number of acknowledged publishes

 private:
  const Scheduler& scheduler_;
  std::string text_;
  std::uint64_t connections_ = 0;
  std::uint64_t messages_ = 0;
  std::vector<Micros> sent_;
};

/// The client's session state, which survives its connections.
struct MqttSession {
  struct Outgoing {
    std::uint16_t packet_id = 0;
    std::uint64_t message = 0;
    session::testing::Publish publish;
    bool released = false;  // PUBREC has arrived, and PUBREL has been sent
  };

  std::string client;
  codec::Version version = codec::Version::v5;
  std::uint32_t expiry_s = 0;
  std::uint16_t receive_maximum = 100;
  std::optional<std::uint32_t> maximum_packet_size{};
  config::Anonymous listener = config::Anonymous::standard;
  std::string dies_of{};                 // a message of this topic makes the client crash
  std::deque<Outgoing> outgoing{};       // unfinished publishes, in the order of sending
  std::set<std::uint16_t> unreleased{};  // ids of received QoS 2 messages that await PUBREL
  std::uint16_t last_packet_id = 0;
  std::map<std::string, std::uint64_t> newest{};  // the last live QoS 2 message of each topic
  bool is_watched = false;                   // the checker verifies this client's presence events
  std::string tenant{auth::kDefaultTenant};  // any other needs MqttNodeOptions::has_tenants
  std::size_t padding = 0;                   // spaces behind the number in each payload
  std::optional<std::string> certified_user{};  // instead of the user of `tenant`
  /// Sees each message. If it returns true, the script answers it with MqttConnection::puback().
  std::function<bool(const session::testing::Message&)> takes{};
  /// Gets the number of each message that the broker has taken.
  std::function<void(std::uint64_t)> on_acked{};
  std::set<std::string> presence{};  // the payloads of the events that it has got

  std::uint16_t next_packet_id();
  Outgoing* find(std::uint16_t packet_id);
  void forget() {
    outgoing.clear();
    unreleased.clear();
  }
};

struct MqttWill {
  std::uint64_t message = 0;
  std::string topic;
  codec::QoS qos = codec::QoS::at_least_once;
  bool retain = false;
  std::uint32_t delay_s = 0;
};

/// One connection, from CONNECT to its close.
class MqttConnection final : public MqttClientEnd {
 public:
  MqttConnection(MqttNode& node, MqttHistory& history, const Scheduler& scheduler,
                 MqttSession& session);

  /// Connects to the node's event loop number `loop`, and sends CONNECT. Returns false if the node
  /// is not listening.
  bool connect(std::uint16_t loop, bool clean, const std::optional<MqttWill>& will);

  bool is_open() const { return accepted_ && !closed_; }  // true from CONNACK until the close
  bool is_closed() const { return closed_; }
  bool session_present() const { return session_present_; }
  /// The number of publishes that may be sent now.
  std::size_t room() const;
  Micros last_received() const { return last_received_; }
  /// The time that the latest live (not retained) message took from its publisher to this client.
  /// It is long when a slow client has a backlog.
  Micros lag() const { return lag_; }

  void publish(const std::string& topic, codec::QoS qos, bool retain = false, bool empty = false,
               std::optional<std::uint32_t> expiry_s = std::nullopt);
  /// subscribe() and unsubscribe() return an operation number, which can be passed to answer().
  std::uint32_t subscribe(const std::string& filter, codec::SubscriptionOptions options,
                          std::uint32_t id = 0);
  std::uint32_t unsubscribe(const std::string& filter);
  std::optional<codec::ReasonCode> answer(std::uint32_t operation) const;
  void ping() { send(codec::ControlPacket(codec::Pingreq{})); }
  void puback(std::uint16_t packet_id, codec::ReasonCode reason = codec::ReasonCode::success);
  /// Answers with a negative PUBACK or PUBREC.
  void refuse(const session::testing::Message& message);
  void read_end(std::uint32_t operation);
  void drained(Micros quiet);
  void disconnect(codec::ReasonCode reason = codec::ReasonCode::success,
                  std::optional<std::uint32_t> expiry_s = std::nullopt);
  /// Closes without DISCONNECT.
  void abort();
  void set_reading(bool reading) { node_.set_reading(socket_, reading); }
  /// A hanging client keeps reading, but holds back its PUBACKs and PUBRECs until it stops hanging.
  void set_hanging(bool hangs);

  const std::string& client() const { return session_.client; }
  const std::string& tenant() const { return session_.tenant; }
  std::uint64_t number() const { return number_; }
  const MqttNode& node() const { return node_; }
  std::vector<std::string> retained_topics;  // topics of the messages received with RETAIN
  std::string fault;                         // a protocol error found in the broker's output
  std::size_t acked = 0;                     // publishes that the broker has taken
  std::size_t refused = 0;                   // and those that it has answered with an error
  std::string last_refusal;                  // the Reason String of the latest one

 private:
  void on_bytes(std::string_view bytes) override;
  void on_closed() override;
  config::Anonymous listener() const override { return session_.listener; }
  std::optional<std::string> certified_user() const override {
    return tenant() == auth::kDefaultTenant ? session_.certified_user
                                            : std::optional(tenant() + "/user");
  }

  void on_message(const session::testing::Message& message);
  void on_presence(const session::testing::Message& message);
  void on_packet(const codec::ControlPacket& packet);
  void on_connack(const codec::Connack& connack);
  void on_ack(const codec::Ack& ack);
  void on_answer(const char* name, std::uint16_t packet_id,
                 const std::vector<codec::ReasonCode>& reasons);
  void acknowledge();
  void resume();
  void release(const MqttSession::Outgoing& out);
  void send(const codec::ControlPacket& packet);
  void send(const session::testing::Publish& publish);
  void log(const std::string& kind, const std::string& rest = "");
  std::uint16_t operation_id(std::uint32_t operation) const;
  void closed(bool by_server);

  MqttNode& node_;
  MqttHistory& history_;
  const Scheduler& scheduler_;
  MqttSession& session_;
  const std::uint64_t number_;
  std::uint64_t socket_ = 0;
  session::testing::Inbox inbox_;
  bool clean_ = false;
  bool accepted_ = false;
  bool session_present_ = false;
  bool closed_ = false;
  bool hangs_ = false;
  std::vector<std::pair<codec::QoS, std::uint16_t>> unacknowledged_;
  std::uint32_t server_reason_ = 0;
  std::size_t window_ = 65535;  // the broker's receive maximum
  Micros last_received_ = 0;
  Micros lag_ = 0;
  // The operation number of each unanswered SUBSCRIBE or UNSUBSCRIBE, keyed by packet id.
  std::map<std::uint16_t, std::uint32_t> operations_;
  std::map<std::uint32_t, codec::ReasonCode> answers_;
  std::uint32_t last_operation_ = 0;
};

}  // namespace skald::sim
