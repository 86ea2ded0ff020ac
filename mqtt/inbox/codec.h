// Encodes and decodes the commands and replies of inbox ranges, for the log and the network.
//
// The format is a u8 version, followed by varints and length-prefixed strings
// (config/base/coding.h). Each payload appears once. Decoding never trusts the bytes, and each
// value has one encoding. Effects are not encoded here, because the leader's state machine hands
// them over in memory (machine.h).
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/inbox/types.h"

namespace skald::inbox {

/// Requires: no publication is null, including Will::publication.
std::string encode_command(const Command& command);
skald::Result<Command> decode_command(std::string_view bytes);

std::string encode_reply(const Reply& reply);
skald::Result<Reply> decode_reply(std::string_view bytes);

}  // namespace skald::inbox
