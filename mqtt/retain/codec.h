// Encodes and decodes the commands and replies of the retain range, for range::MachineOf.
//
// Command: u8 version (3) | u8 kind, then
//   kind 1  store   varint count | publication (mqtt/publication_codec.h) each
//                   | varint count | (bytes tenant | limit) each    from version 2 on
//                   | limit (Store::most)                           from version 3 on
//   kind 2  expire  varint limit
// A limit of a store command is: varint max_messages | varint max_bytes.
// Reply: u8 version (4) | varint first_number | u8 3 | u8 more | varint count, then
// (varint place | u8 result) for each publication whose result is not `done`, in ascending order.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/machine.h"
#include "mqtt/retain/state_machine.h"
#include "mqtt/retain/types.h"

namespace skald::retain {

/// Maximum number of publications in one Store command. The decoder rejects a larger command, so
/// proposers must keep to this limit.
inline constexpr std::size_t kMaxPublications = 65'536;

std::string encode_command(const Command& command);
Result<Command> decode_command(std::string_view bytes);
std::string encode_reply(const Reply& reply);
Result<Reply> decode_reply(std::string_view bytes);

struct Codec {
  static Result<Command> decode_command(std::string_view bytes) {
    return retain::decode_command(bytes);
  }
  static std::string encode_reply(const Reply& reply) { return retain::encode_reply(reply); }
};

using Machine = range::MachineOf<StateMachine, Codec>;

}  // namespace skald::retain
