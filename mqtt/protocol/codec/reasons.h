// The reason codes that each packet allows (MQTT 5.0 table 2-6), and the matching 3.x codes.
#pragma once

#include <cstdint>

#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

/// True if `code` is allowed in a v5 packet of this type. For DISCONNECT, the codes of both client
/// and server are allowed.
bool reason_allowed(PacketType type, std::uint8_t code);

/// True for a temporary server problem. The broker never sends such a reason in a CONNACK, and
/// closes the connection instead. All clients retry after a close, but mosquitto_sub and MQTT.js
/// (since 5.16) give up after any CONNACK error.
bool passes_by_itself(ReasonCode reason);

/// The 3.x CONNACK return code 0..5 nearest to `reason` (MQTT 3.1.1 table 3.1).
std::uint8_t connack_return_code(ReasonCode reason);

/// The reason code for a 3.x return code. Requires: code <= 5.
ReasonCode connack_reason(std::uint8_t code);

/// Returns the specification's name for `reason` in snake_case, such as "not_authorized", for logs
/// and tests. Returns "unknown" if the value is not a defined reason code.
const char* name(ReasonCode reason);

/// Returns the packet type's name, such as "CONNECT", for logs and tests.
const char* name(PacketType type);

/// Returns "3.1", "3.1.1" or "5.0".
const char* name(Version version);

}  // namespace skald::codec
