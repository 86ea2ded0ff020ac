// Encodes packets as bytes. Each encode() function appends one whole packet to `out`.
//
// For MQTT 3.x, properties are omitted, and reason codes are converted to 3.x return codes. Callers
// must respect the peer's Maximum Packet Size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

void encode(const Connect& packet, std::string& out);
/// For MQTT 3.x, the reason is converted to a return code from 0 to 5 (MQTT 3.1.1 table 3.1).
void encode(const Connack& packet, Version version, std::string& out);
/// In v5, a successful ack without properties uses the short form, which omits the reason code.
void encode(const Ack& packet, Version version, std::string& out);
void encode(const Subscribe& packet, Version version, std::string& out);
void encode(const Suback& packet, Version version, std::string& out);
void encode(const Unsubscribe& packet, Version version, std::string& out);
void encode(const Unsuback& packet, Version version, std::string& out);
void encode(const Pingreq& packet, std::string& out);
void encode(const Pingresp& packet, std::string& out);
void encode(const Disconnect& packet, Version version, std::string& out);
void encode(const Auth& packet, std::string& out);
/// Encodes any of the packets above. Requires: `version` is v5 if the packet is an Auth.
void encode(const ControlPacket& packet, Version version, std::string& out);

/// Everything needed to encode a PUBLISH for one receiver, except the payload.
struct PublishHead {
  std::string_view topic;               // empty if the receiver already knows `topic_alias`
  std::string_view forward_properties;  // encoded, see PublishView
  std::span<const std::uint32_t> subscription_ids;  // v5 only
  std::optional<std::uint32_t> message_expiry_s;    // v5 only
  std::uint16_t topic_alias = 0;                    // v5 only; 0: none
  std::uint16_t packet_id = 0;                      // ignored for QoS 0
  QoS qos = QoS::at_most_once;
  bool dup = false;
  bool retain = false;
};

/// Appends a PUBLISH without its payload. The Remaining Length includes `payload_size`. Returns the
/// offset of the packet id in `out` (0 for QoS 0), so that the id can be patched for each receiver.
std::size_t encode_publish_head(const PublishHead& head, std::size_t payload_size, Version version,
                                std::string& out);

/// Size in bytes of the whole packet that encode_publish_head and the payload would make.
std::size_t publish_size(const PublishHead& head, std::size_t payload_size, Version version);

/// Fast path: appends a 4-byte PUBACK, PUBREC, PUBREL or PUBCOMP that reports success and has no
/// properties. Requires: packet_id != 0.
void encode_plain_ack(PacketType type, std::uint16_t packet_id, std::string& out);

// Encoders for single values. They are used for properties that are stored in encoded form, and by
// tests.
void put_u16(std::uint16_t value, std::string& out);
void put_u32(std::uint32_t value, std::string& out);
/// Requires: value <= kMaxVarint.
void put_varint(std::uint32_t value, std::string& out);
/// Requires: size <= 65535.
void put_string(std::string_view value, std::string& out);
std::size_t varint_size(std::uint32_t value);

}  // namespace skald::codec
