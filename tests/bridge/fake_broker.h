// A broker with one client, as small as the specification allows: what its session remembers
// survives the connection, and is checked by the tests of the bridge. It can be given the habits
// of real brokers.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "mqtt/codec/decoder.h"
#include "mqtt/codec/packets.h"

namespace skald::bridge {

class FakeBroker {
 public:
  struct Message {
    std::string topic;
    std::string payload;
    codec::QoS qos = codec::QoS::exactly_once;
    bool retain = false;
    std::uint32_t subscription_id = 0;

    bool operator==(const Message&) const = default;
  };

  /// For the client's queue.
  void offer(Message message) { queue_.push_back(std::move(message)); }

  /// Of another client: it is retained if it says so, and goes to the subscriptions that match.
  void route(const Message& message);

  void accept();
  void cut();
  /// The broker forgets its client, as one without a disk does when it restarts.
  void lose_session();
  bool connected() const { return connected_; }
  /// It ends the connection after its output.
  bool closes() const { return closes_; }
  /// Handles one packet of the client.
  void take(std::string_view packet);
  /// What it has to say: whole packets.
  std::deque<std::string>& output() { return output_; }
  /// Sends what the window allows.
  void work();

  /// All that the client has published, without state topics.
  std::vector<Message> published;
  std::vector<std::string> states;
  std::optional<codec::Connect> hello;
  std::vector<codec::Subscribe::Entry> subscriptions;
  struct Retained {
    Message message;
    bool of_client = false;
  };
  std::map<std::string, Retained> retained;
  unsigned connections = 0;
  bool idle() const { return queue_.empty() && open_.empty() && held_.empty(); }

  // How it behaves.
  codec::Version newest = codec::Version::v5;
  bool takes_bridge_bit = true;
  std::uint16_t window = 3;
  std::optional<codec::QoS> max_qos;
  codec::ReasonCode answer = codec::ReasonCode::success;  // to publishes
  std::function<bool(const Message&)> closes_at;
  std::string closes_at_filter;
  std::string refuses_filter;  // in its SUBACK
  std::string ignores_topic;
  bool pubacks_qos_2 = false;  // and closes at PUBREL
  bool pubrecs_qos_1 = false;
  bool repeats_only_qos_0 = false;  // of retained messages, for a known filter: like the node
  /// Answers a CONNECT in its place: these bytes, then the end; "" is silence.
  std::function<std::optional<std::string>(const codec::Connect&)> greets;
  unsigned closes_next = 0;  // so many connections, like a proxy whose broker is down

 private:
  struct Open {
    std::uint16_t id = 0;
    Message message;
    bool received = false;
  };

  void on_connect(const codec::Connect& connect);
  void on_publish(const codec::Frame& frame);
  void on_subscribe(const codec::Subscribe& subscribe);
  void unsubscribe(const std::string& filter);
  void offer_to(const codec::Subscribe::Entry& entry, Message message);
  void on_ack(const codec::Ack& ack);
  void send(const codec::ControlPacket& packet);
  void send(const Open& open, bool dup);
  codec::Version version() const { return hello ? hello->version : newest; }

  bool connected_ = false;
  bool closes_ = false;
  bool greeted_ = false;
  bool has_session_ = false;
  std::deque<std::string> output_;
  std::deque<Message> queue_;
  std::vector<Open> open_;
  std::set<std::uint16_t> held_;  // QoS 2, not released
  std::map<std::string, std::uint32_t> subscription_ids_;
  std::uint16_t last_id_ = 0;
};

}  // namespace skald::bridge
