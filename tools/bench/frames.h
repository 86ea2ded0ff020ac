// The few packets that the load generator sends and receives, and a scanner for incoming bytes.
//
// This code deliberately does not use the broker's encoder and decoder (mqtt/protocol/codec), so
// that the same mistake on both sides cannot cancel out. It validates only the fields that it
// needs. The PUBLISH path is inline and reads each header byte once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/types.h"

namespace skald::bench {

struct ConnectFields {
  codec::Version version = codec::Version::v311;
  std::string_view client_id;
  std::uint16_t keep_alive_s = 0;
  bool clean_start = true;
  std::uint32_t session_expiry_s = 0;     // v5
  std::uint16_t topic_alias_maximum = 0;  // v5
};

void put_connect(const ConnectFields& fields, std::string& out);
void put_subscribe(codec::Version version, std::uint16_t packet_id, std::string_view filter,
                   codec::QoS qos, std::string& out);
void put_pingreq(std::string& out);
void put_disconnect(std::string& out);

/// Encodes a PUBLISH without its payload and with packet id 0. Stores the offset of the packet id
/// in `packet_id_at`. Pass 0 as `alias` for no topic alias, or an empty topic to send only the
/// alias (v5).
std::string publish_head(codec::Version version, codec::QoS qos, bool retain,
                         std::string_view topic, std::uint16_t alias, std::size_t payload_bytes,
                         std::size_t& packet_id_at);

struct ConnackFields {
  std::uint8_t reason = 0;
  std::uint16_t receive_maximum = 65535;
  std::uint16_t topic_alias_maximum = 0;
};

/// Parses a CONNACK. `body` is the packet after the fixed header. Returns nullopt if it is
/// malformed.
std::optional<ConnackFields> read_connack(codec::Version version, std::string_view body);
/// Returns the first reason code of a SUBACK, or nullopt if the packet is malformed. A code of 0x80
/// or above is a refusal.
std::optional<std::uint8_t> read_suback(codec::Version version, std::string_view body);

/// The result of scan(): the next packet in the received bytes.
struct Scanned {
  enum class Status : std::uint8_t { complete, need_more, malformed };
  Status status = Status::need_more;
  std::uint8_t first = 0;  // the packet's first byte: type << 4 | flags
  std::string_view body;   // the bytes after the fixed header
};

inline Scanned scan(const char* at, const char* end) {
  Scanned out;
  if (end - at < 2) return out;
  out.first = static_cast<std::uint8_t>(*at++);
  std::uint32_t length = 0;
  for (int shift = 0;; shift += 7) {
    if (shift > 21) {
      out.status = Scanned::Status::malformed;
      return out;
    }
    if (at == end) return out;
    const auto byte = static_cast<std::uint8_t>(*at++);
    length |= static_cast<std::uint32_t>(byte & 0x7F) << shift;
    if (byte < 0x80) break;
  }
  if (static_cast<std::size_t>(end - at) < length) return out;
  out.body = std::string_view(at, length);
  out.status = Scanned::Status::complete;
  return out;
}

inline std::uint16_t read_u16(const char* at) {
  return static_cast<std::uint16_t>((static_cast<std::uint8_t>(at[0]) << 8) |
                                    static_cast<std::uint8_t>(at[1]));
}

struct IncomingPublish {
  std::string_view topic;
  std::string_view payload;
  std::uint16_t packet_id = 0;
  std::uint16_t topic_alias = 0;
  std::uint8_t qos = 0;
};

/// Reads the non-empty property block of a PUBLISH; false if it is malformed.
bool read_publish_properties(std::string_view properties, IncomingPublish& out);

/// Parses a PUBLISH into `out`. Returns false if the packet is malformed.
inline bool read_publish(codec::Version version, std::uint8_t first, std::string_view body,
                         IncomingPublish& out) {
  if (body.size() < 2) return false;
  const std::size_t topic_size = read_u16(body.data());
  out.qos = (first >> 1) & 3;
  std::size_t at = 2 + topic_size;
  if (body.size() < at + (out.qos != 0 ? 2 : 0)) return false;
  out.topic = body.substr(2, topic_size);
  if (out.qos != 0) {
    out.packet_id = read_u16(body.data() + at);
    at += 2;
    if (out.qos == 3 || out.packet_id == 0) return false;
  }
  if (version == codec::Version::v5) {
    const char* cursor = body.data() + at;
    const char* end = body.data() + body.size();
    std::uint32_t length = 0;
    for (int shift = 0;; shift += 7) {
      if (cursor == end || shift > 21) return false;
      const auto byte = static_cast<std::uint8_t>(*cursor++);
      length |= static_cast<std::uint32_t>(byte & 0x7F) << shift;
      if (byte < 0x80) break;
    }
    if (static_cast<std::size_t>(end - cursor) < length) return false;
    if (length != 0 && !read_publish_properties(std::string_view(cursor, length), out)) {
      return false;
    }
    at = static_cast<std::size_t>(cursor - body.data()) + length;
  }
  out.payload = body.substr(at);
  return true;
}

inline void put_ack(codec::PacketType type, std::uint16_t packet_id, std::string& out) {
  const auto flags = type == codec::PacketType::pubrel ? 2 : 0;
  const char bytes[4] = {static_cast<char>((static_cast<int>(type) << 4) | flags), 2,
                         static_cast<char>(packet_id >> 8), static_cast<char>(packet_id & 0xFF)};
  out.append(bytes, 4);
}

}  // namespace skald::bench
