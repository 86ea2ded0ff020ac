// Encodes and decodes the commands and replies of the dist range, for use by range::MachineOf.
//
// Command: u8 version (1) | u8 kind, then
//   kind 1  change    varint count | (u8 change | bytes key | bytes value (keys.h)) each
//   kind 2  end epoch be64 node | be64 epoch | varint limit
// A change is 1 (add), 2 (remove) or 5 (remove and leave a tombstone).
// Reply: u8 version (1) | u8 more | varint count | (varint index | u8 result)...
// Only results other than `done` are listed, by ascending index. So the reply to a fully successful
// batch takes 3 to 5 bytes.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/machine.h"
#include "mqtt/dist/state_machine.h"
#include "mqtt/dist/types.h"

namespace skald::dist {

/// Limit on the changes in one ChangeRoutes. Never propose more, because the decoder would reject
/// the command.
inline constexpr std::size_t kMaxChanges = 65'536;
/// The limits within which fit_in_command() keeps a ChangeRoutes. A range refuses commands that are
/// much larger.
inline constexpr std::size_t kChangesPerCommand = 1'000;
inline constexpr std::size_t kBytesPerCommand = 1 << 20;

/// Returns the number of changes, from the front of `changes`, that fit into one command; at least
/// one.
std::size_t fit_in_command(std::span<const RouteChange> changes);

std::string encode_command(const Command& command);
Result<Command> decode_command(std::string_view bytes);
std::string encode_reply(const Reply& reply);
Result<Reply> decode_reply(std::string_view bytes);

struct Codec {
  static Result<Command> decode_command(std::string_view bytes) {
    return dist::decode_command(bytes);
  }
  static std::string encode_reply(const Reply& reply) { return dist::encode_reply(reply); }
};

using Machine = range::MachineOf<StateMachine, Codec>;

}  // namespace skald::dist
