// Encodes and decodes the commands and replies of the dist range, for use by range::MachineOf.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/machine.h"
#include "mqtt/state/dist/state_machine.h"
#include "mqtt/state/dist/types.h"

namespace skald::dist {

/// The limits within which fit_in_command() keeps a ChangeRoutes. A range refuses commands that are
/// much larger.
inline constexpr std::size_t kChangesPerCommand = 1'000;
inline constexpr std::size_t kBytesPerCommand = 1 << 20;

/// Returns the number of changes, from the front of `changes`, that fit into one command; at least
/// one.
std::size_t fit_in_command(std::span<const RouteChange> changes);

std::string encode_command(const Command& command, std::uint32_t level);
Result<Command> decode_command(std::string_view bytes);
std::string encode_reply(const Reply& reply, std::uint32_t level);
Result<Reply> decode_reply(std::string_view bytes);

struct Codec {
  static Result<Command> decode_command(std::string_view bytes) {
    return dist::decode_command(bytes);
  }
  static std::string encode_reply(const Reply& reply, std::uint32_t level) {
    return dist::encode_reply(reply, level);
  }
};

using Machine = range::MachineOf<StateMachine, Codec>;

}  // namespace skald::dist
