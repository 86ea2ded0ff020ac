// Encodes and decodes the commands and replies of the retain range, for range::MachineOf.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/machine.h"
#include "mqtt/state/retain/state_machine.h"
#include "mqtt/state/retain/types.h"

namespace skald::retain {

std::string encode_command(const Command& command, std::uint32_t level);
Result<Command> decode_command(std::string_view bytes);
std::string encode_reply(const Reply& reply, std::uint32_t level);
Result<Reply> decode_reply(std::string_view bytes);

struct Codec {
  static Result<Command> decode_command(std::string_view bytes) {
    return retain::decode_command(bytes);
  }
  static std::string encode_reply(const Reply& reply, std::uint32_t level) {
    return retain::encode_reply(reply, level);
  }
};

using Machine = range::MachineOf<StateMachine, Codec>;

}  // namespace skald::retain
