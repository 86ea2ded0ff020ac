// The packets of MQTT 3.1, 3.1.1 and 5.0 as plain values.
//
// Control packets own their strings. PUBLISH is the hot path, so it is a view into the bytes that
// it was decoded from. A PublishView is valid only while the current burst of input is being
// handled.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

using UserProperties = std::vector<std::pair<std::string, std::string>>;  // in order, as sent

struct Will {
  std::string topic;
  std::string payload;
  /// The encoded will properties that are forwarded with the message: payload format, content type,
  /// response topic, correlation data and user properties. They keep their order, and have no
  /// length prefix.
  std::string properties;
  std::optional<std::uint32_t> message_expiry_s;
  std::uint32_t delay_s = 0;
  QoS qos = QoS::at_most_once;
  bool retain = false;
  bool payload_is_utf8 = false;  // Decoded from `properties`; encoders ignore this flag.

  bool operator==(const Will&) const = default;
};

struct Connect {
  Version version = Version::v311;
  // Set if the protocol level had bit 0x80, which marks a bridge. Its subscriptions then get No
  // Local and Retain As Published.
  bool bridge = false;
  bool clean_start = true;
  std::uint16_t keep_alive_s = 0;
  std::string client_id;
  std::optional<std::string> user_name;
  std::optional<std::string> password;
  std::optional<Will> will;
  // MQTT 5.0 properties; their defaults are the specification's.
  std::uint32_t session_expiry_s = 0;
  std::uint16_t receive_maximum = 65535;
  std::uint32_t maximum_packet_size = kMaxVarint + 5;  // in bytes, the whole packet
  std::uint16_t topic_alias_maximum = 0;
  bool request_response_information = false;
  bool request_problem_information = true;
  UserProperties user_properties;
  std::optional<std::string> authentication_method;
  std::optional<std::string> authentication_data;

  bool operator==(const Connect&) const = default;
};

struct Connack {
  bool session_present = false;
  ReasonCode reason = ReasonCode::success;
  std::optional<std::uint32_t> session_expiry_s;
  std::optional<std::uint16_t> receive_maximum;
  std::optional<QoS> maximum_qos;
  std::optional<bool> retain_available;
  std::optional<std::uint32_t> maximum_packet_size;
  std::optional<std::string> assigned_client_id;
  std::optional<std::uint16_t> topic_alias_maximum;
  std::optional<std::string> reason_string;
  UserProperties user_properties;
  std::optional<bool> wildcard_subscription_available;
  std::optional<bool> subscription_identifiers_available;
  std::optional<bool> shared_subscription_available;
  std::optional<std::uint16_t> server_keep_alive_s;
  std::optional<std::string> response_information;
  std::optional<std::string> server_reference;
  std::optional<std::string> authentication_method;
  std::optional<std::string> authentication_data;

  bool operator==(const Connack&) const = default;
};

/// A decoded PUBLISH. The views point into the frame, except possibly forward_properties.
struct PublishView {
  std::string_view frame;  // the whole packet, fixed header included
  std::string_view topic;  // empty only in v5 with an alias
  std::string_view payload;
  /// v5: the encoded properties that must be forwarded unaltered and in order (payload format,
  /// content type, response topic, correlation data, user properties). Topic alias, subscription
  /// identifier and message expiry are left out. Points into the frame if the forwarded properties
  /// are contiguous there, and otherwise into decode_publish's scratch buffer.
  std::string_view forward_properties;
  std::optional<std::uint32_t> message_expiry_s;
  std::uint32_t packet_id_offset = 0;  // offset of the packet id in `frame`; 0 for QoS 0
  std::uint16_t packet_id = 0;         // 0 for QoS 0
  std::uint16_t topic_alias = 0;       // 0: none
  QoS qos = QoS::at_most_once;
  bool dup = false;
  bool retain = false;
  // True if the Payload Format Indicator is 1. The decoder does not check that the payload really
  // is UTF-8.
  bool payload_is_utf8 = false;
  /// True if `frame` has no topic alias, subscription identifier or expiry. Then the same bytes can
  /// be forwarded, with a new first byte and packet id.
  bool frame_is_plain = true;
};

/// A PUBACK, PUBREC, PUBREL or PUBCOMP. All four have the same fields.
struct Ack {
  PacketType type = PacketType::puback;
  std::uint16_t packet_id = 0;
  ReasonCode reason = ReasonCode::success;
  std::optional<std::string> reason_string;
  UserProperties user_properties;

  bool operator==(const Ack&) const = default;
};

enum class RetainHandling : std::uint8_t { send = 0, send_if_new = 1, do_not_send = 2 };
constexpr RetainHandling highest(RetainHandling) { return RetainHandling::do_not_send; }

struct SubscriptionOptions {
  QoS qos = QoS::at_most_once;
  bool no_local = false;
  bool retain_as_published = false;
  RetainHandling retain_handling = RetainHandling::send;

  bool operator==(const SubscriptionOptions&) const = default;
  void fields(auto& f) { f.bits(qos, no_local, retain_as_published, retain_handling); }
};

struct Subscribe {
  struct Entry {
    std::string filter;
    SubscriptionOptions options;

    bool operator==(const Entry&) const = default;
  };
  std::uint16_t packet_id = 0;
  std::uint32_t subscription_id = 0;  // 0: none
  std::vector<Entry> entries;
  UserProperties user_properties;

  bool operator==(const Subscribe&) const = default;
};

struct Suback {
  std::uint16_t packet_id = 0;
  std::vector<ReasonCode> reasons;  // one per filter; in 3.x, every error is sent as 0x80
  std::optional<std::string> reason_string;
  UserProperties user_properties;

  bool operator==(const Suback&) const = default;
};

struct Unsubscribe {
  std::uint16_t packet_id = 0;
  std::vector<std::string> filters;
  UserProperties user_properties;

  bool operator==(const Unsubscribe&) const = default;
};

struct Unsuback {
  std::uint16_t packet_id = 0;
  std::vector<ReasonCode> reasons;  // not sent to 3.x clients
  std::optional<std::string> reason_string;
  UserProperties user_properties;

  bool operator==(const Unsuback&) const = default;
};

struct Pingreq {
  bool operator==(const Pingreq&) const = default;
};

struct Pingresp {
  bool operator==(const Pingresp&) const = default;
};

struct Disconnect {
  ReasonCode reason = ReasonCode::success;
  std::optional<std::uint32_t> session_expiry_s;
  std::optional<std::string> reason_string;
  std::optional<std::string> server_reference;
  UserProperties user_properties;

  bool operator==(const Disconnect&) const = default;
};

struct Auth {
  ReasonCode reason = ReasonCode::success;
  std::optional<std::string> authentication_method;
  std::optional<std::string> authentication_data;
  std::optional<std::string> reason_string;
  UserProperties user_properties;

  bool operator==(const Auth&) const = default;
};

/// Everything but PUBLISH.
using ControlPacket = std::variant<Connect, Connack, Ack, Subscribe, Suback, Unsubscribe, Unsuback,
                                   Pingreq, Pingresp, Disconnect, Auth>;

}  // namespace skald::codec
