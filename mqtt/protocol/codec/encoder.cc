// Chooses the encoder for a packet.
#include "mqtt/protocol/codec/encoder.h"

#include "config/base/assert.h"

namespace skald::codec {
namespace {

// Calls the packet's encoder. Packets whose encoder takes no version need the overloads below.
// Without them, the packet would implicitly convert to ControlPacket and recurse for ever.
template <class Packet>
void encode_any(const Packet& packet, Version version, std::string& out) {
  encode(packet, version, out);
}
void encode_any(const Connect& packet, Version, std::string& out) { encode(packet, out); }
void encode_any(const Pingreq& packet, Version, std::string& out) { encode(packet, out); }
void encode_any(const Pingresp& packet, Version, std::string& out) { encode(packet, out); }
void encode_any(const Auth& packet, Version, std::string& out) { encode(packet, out); }

}  // namespace

void encode(const ControlPacket& packet, Version version, std::string& out) {
  SKALD_ASSERT(version == Version::v5 || !std::holds_alternative<Auth>(packet));
  std::visit([version, &out](const auto& value) { encode_any(value, version, out); }, packet);
}

}  // namespace skald::codec
