// Reads single fields of packets that the strict decoder (codec/decoder.h) may refuse as a whole.
//
// Pure. A server can close on a client that breaks the standard. A bridge cannot: the other broker
// would send the same packet on the next connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "mqtt/codec/types.h"

namespace skald::bridge {

/// The two-byte integer at `at`; 0 if `body` is too short.
inline std::uint16_t number_at(std::string_view body, std::size_t at) {
  if (body.size() < at + 2) return 0;
  return static_cast<std::uint16_t>(static_cast<unsigned char>(body[at]) << 8 |
                                    static_cast<unsigned char>(body[at + 1]));
}

/// Any byte; codec::name() calls those "unknown" that the standard does not have.
inline codec::ReasonCode reason_of(char byte) {
  return static_cast<codec::ReasonCode>(static_cast<unsigned char>(byte));
}

}  // namespace skald::bridge
