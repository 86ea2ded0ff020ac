// A harness for tests and fuzzing that connects a small MQTT client directly to a session core,
// without sockets.
//
// The client's packets are encoded and fed to the session. The session's output is decoded, and
// shown to tests as short lines of text.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::session::testing {

using Lines = std::vector<std::string>;

/// A PUBLISH that the test client has received.
struct Message {
  std::string topic;  // the full topic, even if the packet carried only an alias
  std::string payload;
  std::string properties;
  std::vector<std::uint32_t> subscription_ids;
  std::optional<std::uint32_t> expiry_s;
  std::uint16_t packet_id = 0;
  std::uint16_t alias = 0;
  bool topic_sent = true;  // false if only the alias was sent
  codec::QoS qos = codec::QoS::at_most_once;
  bool dup = false;
  bool retain = false;
  std::size_t size = 0;  // size of the whole packet
};

using Received = std::variant<codec::ControlPacket, Message>;

/// Formats a packet, for example as "PUBACK 5 0x10" or "PUBLISH q1 #5 a/b=hello retain ids=1,2
/// ...".
std::string text_of(const Received& received);

/// Removes all pending bytes from `output` and returns them. Each simulated write takes at most
/// `pieces` buffers and `chunk` bytes.
std::string take_bytes(Output& output, std::size_t pieces = 8, std::size_t chunk = SIZE_MAX);

/// Decodes the byte stream that the test client receives from the broker. It is unrelated to the
/// broker's inboxes.
class Inbox {
 public:
  explicit Inbox(codec::Version version) : version_(version) {}

  /// Decodes the next bytes of the stream. They may hold several packets, and may end inside one.
  void feed(std::string_view bytes);
  /// Returns the complete packets received since the last call.
  std::vector<Received> take() { return std::exchange(packets_, {}); }
  /// The first protocol error found in the stream; empty if there is none.
  const std::string& fault() const { return fault_; }
  /// The number of buffered bytes of an incomplete packet.
  std::size_t unfinished() const { return buffer_.size(); }

 private:
  void on_publish(const codec::Frame& frame);

  codec::Version version_;
  std::string buffer_;
  std::vector<std::string> aliases_;
  std::vector<Received> packets_;
  std::string fault_;
};

/// The fields of a PUBLISH that the client sends. A `topic_alias` of 0 means none, and `properties`
/// are already encoded.
struct Publish {
  std::string topic = "t";
  std::string payload = "x";
  codec::QoS qos = codec::QoS::at_most_once;
  std::uint16_t packet_id = 0;
  bool dup = false;
  bool retain = false;
  std::uint16_t topic_alias = 0;
  std::optional<std::uint32_t> expiry_s{};
  std::string properties{};
};
std::string bytes_of(const Publish& publish, codec::Version version);
std::string bytes_of(const codec::ControlPacket& packet, codec::Version version);

codec::Ack ack_of(codec::PacketType type, std::uint16_t id);
codec::Subscribe subscribe_of(std::string filter);
/// Describes the first packet whose reason code is not allowed for its packet type; empty if there
/// is none.
std::string wrong_reason(const std::vector<Received>& packets);

/// Builds a CONNECT with the given version and client id. All other fields have their defaults.
codec::Connect connect_of(codec::Version version, std::string client_id = "c");

/// A session and its test client. By default the session accepts CONNECT, and acknowledges each
/// PUBLISH with `ack_reason`. PUBLISH, SUBSCRIBE, UNSUBSCRIBE and AUTH packets are recorded in
/// `noted`. Set `on_event` to react differently.
class Peer {
 public:
  Peer(Workspace& workspace, codec::Version version);

  /// Feeds bytes as they come from the socket; they may end inside a packet.
  void feed(std::string_view bytes);
  void send(const codec::ControlPacket& packet) { feed(bytes_of(packet, version)); }
  void send(const Publish& publish) { feed(bytes_of(publish, version)); }
  void send_ack(codec::PacketType type, std::uint16_t id,
                codec::ReasonCode reason = codec::ReasonCode::success);
  /// Sends CONNECT, and discards the CONNACK.
  void connect();
  void connect(const codec::Connect& connect);

  /// Hands a publication to the session.
  Session::Outcome deliver(const Publish& publish, const Delivery& delivery);

  /// The packets from the session since the last call, as text.
  Lines received();
  std::vector<Received> received_packets();

  codec::Version version;
  mqtt::TimeMs now_ms = 1'000'000;
  Session session;
  std::function<void(Session::Event)> on_event;
  codec::ReasonCode ack_reason = codec::ReasonCode::success;
  bool auto_accept = true;
  Session::Identity identity{.tenant = "t",
                             .publisher = {.epoch = {}, .session = 1},
                             .response_information = "response/information"};
  Lines noted;       // the client's packets that the session has reported, as text
  std::string rest;  // input that the session has not consumed yet
  Inbox inbox;

 private:
  void react(Session::Event event);

  Workspace& workspace_;
};

}  // namespace skald::session::testing
