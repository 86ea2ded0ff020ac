// The client side of one MQTT connection. Used by bridges, sinks, operator commands, topic views
// and the importer.
//
// This class does no I/O: its owner sends output(), and passes the broker's bytes to read(). It
// tolerates violations of the standard where it can. Closing the connection would not help, because
// the broker would send the same packet again after the reconnect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/encoder.h"

namespace skald::client {

/// The connection to one broker, as its CONNACK describes it.
struct Link {
  codec::Version version = codec::Version::v5;
  bool fresh = false;  // the broker had no session for this client
  std::uint32_t max_packet = codec::kMaxVarint + 5;
  codec::QoS max_qos = codec::QoS::exactly_once;
  bool retains = true;
  bool takes_subscription_ids = true;
  std::uint16_t receive_maximum = 65535;
  std::optional<std::uint32_t> session_expiry_s{};  // absent: the requested expiry applies
  bool states_receive_maximum = false;
};

/// One packet from the broker.
struct Event {
  enum class Kind : std::uint8_t {
    none,      ///< no whole packet yet
    accepted,  ///< CONNACK
    message,   ///< PUBLISH; read it with Client::decode()
    ack,       ///< PUBACK, PUBREC, PUBREL or PUBCOMP
    suback,    ///< `reason` is that of the last filter
    done,      ///< the ack that completes a Client::request()
    pong,
    other,  ///< a packet that needs no action from the caller
    // The connection is over:
    refused,  ///< CONNACK with an error
    closed,   ///< DISCONNECT
    broken,   ///< malformed or unexpected bytes
  };

  Kind kind = Kind::none;
  codec::Frame frame{};
  std::uint16_t id = 0;
  codec::ReasonCode reason = codec::ReasonCode::success;  ///< not validated: may be any byte
  /// The reason for the connection's end, as text to append to the broker's name, e.g. " sends no
  /// CONNACK".
  std::string why{};
  /// The Reason String of that end or of a negative ack, escaped. Another broker may quote a
  /// payload in it.
  std::string remote_text{};
  codec::UserProperties user_properties{};  ///< of a CONNACK
  bool is_final = false;                    ///< of a negative ack (mqtt/protocol/final_refusal.h)

  std::string full_text() const {
    return remote_text.empty() ? why : why + " (" + remote_text + ")";
  }
  bool is_end() const { return kind >= Kind::refused; }
};

class Client {
 public:
  /// `name`: a string literal that names the client in Event::why.
  explicit Client(const char* name = "the client") : name_(name) {}

  /// Starts a new connection, and discards the state of the previous one.
  void connect(const codec::Connect& packet);
  /// Sends DISCONNECT if the broker has accepted the client; otherwise drops the output.
  void disconnect(codec::ReasonCode reason = codec::ReasonCode::success,
                  std::optional<std::uint32_t> session_expiry_s = {});

  /// Parses the packet at the head of `in`; the caller then removes `frame.bytes`. If the caller
  /// cannot handle a message or an ack yet, it may leave the bytes there and call read() again
  /// later.
  Event read(std::string_view in);
  /// Decodes a PUBLISH. Returns false if it is malformed; then `out` has only its QoS and packet
  /// id, which may be invalid. `out` and subscription_ids() are valid until the next call.
  bool decode(const Event& message, codec::PublishView& out, codec::DecodeError& error);
  const std::vector<std::uint32_t>& subscription_ids() const { return subscription_ids_; }

  /// Sends a packet, chooses its packet id, and handles its acks. Do not mix this with ids that the
  /// caller chooses on the same connection.
  /// Returns that id, which is 0 for QoS 0.
  std::uint16_t request(codec::PublishHead head, std::string_view payload);
  void request(codec::Subscribe packet);
  /// The number of requests in flight. The caller keeps this within Link::receive_maximum.
  std::size_t open() const { return open_; }

  // Sends a packet whose id the caller has chosen. The caller also handles the answers.
  void send(const codec::ControlPacket& packet) { codec::encode(packet, link.version, out_); }
  void send(const codec::PublishHead& head, std::string_view payload);
  void send(codec::PacketType ack, std::uint16_t id,
            codec::ReasonCode reason = codec::ReasonCode::success);

  /// Tells how many bytes of this connection the owner has taken from output() in all.
  void set_taken(std::uint64_t bytes) { taken_ = bytes; }
  /// Tells how many of those TCP has acknowledged. Returns true if that is a sign of life: they are
  /// more than before, and no PINGREQ has arrived without an answer.
  bool set_acknowledged(std::uint64_t bytes);
  void ping();
  /// Returns true when the caller must ping(); poll it often. `heard` is then set if there has been
  /// a sign of life since the previous ping. Pings are due twice per keep-alive interval, even
  /// while we are sending, because a dead link may still accept writes.
  bool is_ping_due(std::uint64_t now_ms, bool& heard);

  std::string& output() { return out_; }
  const std::string& output() const { return out_; }

  /// The broker's capabilities and limits, from its CONNACK. The owner of this object may lower the
  /// limits.
  Link link;

 private:
  Event on_connack(const codec::Frame& frame);
  Event on_packet(const codec::Frame& frame);
  Event on_answer(Event event);
  std::uint16_t begin_request();

  const char* name_;
  std::string out_;
  bool accepted_ = false;
  std::uint16_t keep_alive_s_ = 0;
  std::optional<std::uint64_t> ping_ms_;
  bool heard_ = false;
  std::size_t unfinished_ = 0;  // the bytes of a partial packet, at the last read()
  std::uint64_t taken_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::deque<std::uint64_t> pings_;  // where each unanswered PINGREQ lies among the bytes
  std::uint16_t last_id_ = 0;
  std::size_t open_ = 0;
  std::string scratch_;
  std::vector<std::uint32_t> subscription_ids_;
};

}  // namespace skald::client
