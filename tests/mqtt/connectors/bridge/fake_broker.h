// A minimal broker with one client. Its session state survives the connection, and the bridge tests
// inspect it. It can imitate the quirks of real brokers.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/packets.h"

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

  /// Appends a message to the client's queue.
  void offer(Message message) { queue_.push_back(std::move(message)); }

  /// Publishes a message as if from another client. The message is delivered to the matching
  /// subscriptions, and stored if its retain flag is set.
  void route(const Message& message);

  /// Makes a new session that collects by this filter, as the bridge's own node does.
  void provide(const std::string& filter);

  void accept();
  void cut();
  /// Drops the client's session, as a broker without persistence does when it restarts.
  void lose_session();
  bool connected() const { return connected_; }
  /// True if the broker closes the connection after sending its output.
  bool closes() const { return closes_; }
  /// Handles one packet of the client.
  void take(std::string_view packet);
  /// The whole packets that wait to be sent to the client.
  std::deque<std::string>& output() { return output_; }
  /// Sends queued messages until `window` of them are in flight.
  void work();

  /// The messages that the client has published, except the bridge's reports of its own state.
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

  // The following fields configure the broker's behaviour.
  codec::Version newest = codec::Version::v5;
  bool takes_bridge_bit = true;
  std::uint16_t window = 3;
  std::optional<codec::QoS> max_qos;
  // The reason code with which the broker acknowledges each publish.
  codec::ReasonCode answer = codec::ReasonCode::success;
  std::function<codec::ReasonCode(const Message&)> answers;  // if set, it chooses that code
  std::function<bool(const Message&)> closes_at;
  std::string closes_at_filter;
  std::string refuses_filter;  // SUBACK refuses this filter
  std::string ignores_topic;
  bool pubacks_qos_2 = false;  // answers QoS 2 with PUBACK, and closes on PUBREL
  bool pubrecs_qos_1 = false;
  // If set, a repeated SUBSCRIBE with Retain Handling 1 still gets the retained messages that are
  // delivered at QoS 0, as in Skald.
  bool repeats_only_qos_0 = false;
  bool describes_session = false;  // in the CONNACK, as the bridge's own node does
  bool ignores_unknown_pubrel = false;
  /// Overrides the answer to CONNECT. The broker sends the returned bytes and closes the
  /// connection. It stays silent if the function returns an empty string, and answers normally if
  /// it returns nullopt.
  std::function<std::optional<std::string>(const codec::Connect&)> greets;
  // The number of upcoming connections that the broker closes at CONNECT, like a proxy whose broker
  // is down.
  unsigned closes_next = 0;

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
  std::set<std::uint16_t> held_;  // ids of QoS 2 publishes that await PUBREL
  std::map<std::string, std::uint32_t> subscription_ids_;
  std::uint16_t last_id_ = 0;
};

}  // namespace skald::bridge
