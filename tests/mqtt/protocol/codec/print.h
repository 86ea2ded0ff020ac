// Formats a decoded packet as one line of text, for golden files and test failures.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::codec {

/// Puts the bytes in double quotes. Escapes quotes, backslashes and all but printable ASCII.
std::string in_quotes(std::string_view bytes);

/// Formats the packet, and omits the fields that have their default value.
std::string print(const ControlPacket& packet);
std::string print(const PublishView& publish, const std::vector<std::uint32_t>& subscription_ids);
std::string print(const DecodeError& error);

}  // namespace skald::codec
