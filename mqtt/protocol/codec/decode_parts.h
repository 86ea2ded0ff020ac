// Functions that the decoders share. Internal to the codec.
#pragma once

#include <string>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/property_reader.h"
#include "mqtt/protocol/codec/reader.h"

namespace skald::codec {

inline bool refuse(DecodeError& error, ReasonCode reason, const char* message) {
  error = {reason, message};
  return false;
}

inline bool malformed(DecodeError& error, const char* message) {
  return refuse(error, ReasonCode::malformed_packet, message);
}

inline bool protocol_error(DecodeError& error, const char* message) {
  return refuse(error, ReasonCode::protocol_error, message);
}

/// Last step of every decoder: checks that all fields were read successfully and no bytes are left.
inline bool finish(const Reader& in, DecodeError& error) {
  if (!in.ok()) return malformed(error, in.why());
  return in.empty() || malformed(error, "bytes after the end of the packet's content");
}

/// Sets the error for a topic that is_topic_name refused: ill-formed, or with wildcards.
bool refuse_topic(std::string_view topic, DecodeError& error);

/// Reads a packet id, which must not be 0 [MQTT-2.2.1-3]. If `in` has run out of bytes, finish()
/// reports that later.
bool read_packet_id(Reader& in, std::uint16_t& packet_id, DecodeError& error);

/// Reads a reason code, and refuses it unless packets of this type allow it. If `in` has run out of
/// bytes, finish() reports that later.
bool read_reason(Reader& in, PacketType type, ReasonCode& reason, DecodeError& error);

/// Reads the property block of packets that have only a reason string and user properties.
bool read_reason_properties(Reader& in, PacketType type, std::optional<std::string>& reason_string,
                            UserProperties& user_properties, DecodeError& error);

inline void add_user_property(const PropertyItem& item, UserProperties& to) {
  to.emplace_back(item.text, item.second);
}

// One decoder for each packet type. The caller has already checked the fixed header's flags. Each
// returns true, or false with `error` set.
bool decode(const Frame& frame, Connect& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Connack& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Ack& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Subscribe& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Suback& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Unsubscribe& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Unsuback& out, DecodeError& error);
bool decode(const Frame& frame, Version version, Disconnect& out, DecodeError& error);
bool decode(const Frame& frame, Auth& out, DecodeError& error);

}  // namespace skald::codec
