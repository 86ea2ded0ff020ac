// Decodes bytes into packets. It first finds a packet's boundaries, and then decodes the packet by
// its type.
//
// The decoder checks only the form: lengths, flags, UTF-8, rules for properties, and values that
// are wrong whatever the state of the session. It never allocates memory because of a declared
// length, never throws, and never reads outside the given bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

/// One whole packet, still encoded.
struct Frame {
  std::string_view bytes;  // fixed header included
  std::string_view body;   // everything after the fixed header
  std::uint8_t first = 0;  // the packet's first byte: type << 4 | flags

  PacketType type() const { return static_cast<PacketType>(first >> 4); }
  std::uint8_t flags() const { return first & 0x0F; }
};

enum class FrameStatus : std::uint8_t {
  complete,   // `frame` is set; its bytes start at in[0]
  need_more,  // incomplete; `needed` is the minimum size to wait for
  // The packet exceeds max_packet_size. Reported as soon as its length is read, so `frame` holds
  // only the bytes received so far.
  too_large,
  malformed,  // the Remaining Length has over four bytes or is overlong [MQTT-1.5.5-1]
};

struct FrameResult {
  FrameStatus status = FrameStatus::need_more;
  Frame frame;
  // The size that `in` must reach before parsing can continue. It grows as the header is read.
  std::size_t needed = 2;
};

/// Finds the packet at the head of `in`. `max_packet_size` counts the whole packet, in bytes.
FrameResult next_frame(std::string_view in, std::size_t max_packet_size);

/// The reason to refuse a packet: a reason code for v5 peers, and a sentence for the log.
struct DecodeError {
  ReasonCode reason = ReasonCode::malformed_packet;
  const char* message = "";  // static storage
};

/// Decodes a PUBLISH. Requires: frame.type() == publish. Returns true, or false with `error` set
/// and `out` unspecified.
///
/// It checks the flags, the topic, the packet id and the v5 properties. Subscription identifiers
/// are rejected, because only servers send them. The caller must check that a topic alias is known
/// and within the maximum, and that a payload marked as UTF-8 is well formed (is_utf8).
///
/// If the properties to forward are not contiguous, they are copied to `scratch`, which must
/// outlive `out`.
bool decode_publish(const Frame& frame, Version version, PublishView& out, std::string& scratch,
                    DecodeError& error);

/// Like decode_publish, but for a PUBLISH from a server: allows subscription identifiers and
/// appends them to `subscription_ids`. Used by client::Client and the Mosquitto importer.
bool decode_server_publish(const Frame& frame, Version version, PublishView& out,
                           std::string& scratch, std::vector<std::uint32_t>& subscription_ids,
                           DecodeError& error);

/// Fast path for an ack without properties. If the body is valid and has 2 bytes (or 3 in v5), sets
/// `packet_id` and `reason` and returns true. Otherwise use decode_control.
bool decode_plain_ack(const Frame& frame, Version version, std::uint16_t& packet_id,
                      ReasonCode& reason);

/// Decodes any packet except PUBLISH, from both directions, so that clients and tests can use it.
/// The session checks if a packet, property or reason code may come from this side at this time.
///
/// CONNECT ignores `version`, because it carries its own. An unknown protocol name or level is
/// refused with unsupported_protocol_version. Requires: frame.type() != publish.
std::variant<ControlPacket, DecodeError> decode_control(const Frame& frame, Version version);

/// The version of a CONNECT, so that a refusal can be sent in that version. Absent for other
/// packets, unknown names or levels, and packets that are too short.
std::optional<Version> connect_version(const Frame& frame);

}  // namespace skald::codec
