// Writes a control packet, encoded for the session's MQTT version and within the client's size
// limit. Internal to mqtt/broker/session.
#pragma once

#include <string>
#include <type_traits>

#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/codec/encoder.h"

namespace skald::session {

template <class Packet>
void encode_for(const Packet& packet, codec::Version version, std::string& out) {
  if constexpr (std::is_same_v<Packet, codec::Pingresp>) {
    codec::encode(packet, out);
  } else {
    codec::encode(packet, version, out);
  }
}

/// Omits the reason string if it would make the packet too large for the client [MQTT-3.2.2-19]. A
/// packet that is still too large is not sent [MQTT-3.1.2-24]. The connection then ends, because
/// the client would wait for that packet in vain.
template <class Packet>
void Session::write_control(Packet packet) {
  std::string& scratch = workspace_->encode_scratch;
  scratch.clear();
  encode_for(packet, version_, scratch);
  if constexpr (requires { packet.reason_string; }) {
    if (scratch.size() > maximum_packet_size_ && packet.reason_string) {
      packet.reason_string.reset();
      scratch.clear();
      encode_for(packet, version_, scratch);
    }
  }
  if (scratch.size() <= maximum_packet_size_) {
    write(scratch);
  } else if (state_ == State::connecting) {
    connection_lost(End::packet_too_large);
  } else {
    close(codec::ReasonCode::packet_too_large, End::packet_too_large,
          "answer exceeds the client's maximum packet size");
  }
}

}  // namespace skald::session
