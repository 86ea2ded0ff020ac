// Encodes and decodes the commands and replies of inbox ranges, for the log and the network.
//
// Their field lists are in types.h. Each payload appears once. Decoding never trusts the bytes, and
// each value has one encoding. Effects are not encoded here, because the leader's state machine
// hands them over in memory (machine.h). `level` is the level of the range.
#pragma once

#include <string>
#include <string_view>

#include "config/base/fields.h"
#include "config/base/result.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

/// Requires: no publication is null, including Will::publication.
std::string encode_command(const Command& command, std::uint32_t level);
/// The same into `out`, in which the caller may have reserved room.
void append_command(std::string& out, const Command& command, std::uint32_t level);
skald::Result<Command> decode_command(std::string_view bytes);
/// The same into an empty `command`, whose memory is reused.
Status read_command(std::string_view bytes, Command& command);

std::string encode_reply(const Reply& reply, std::uint32_t level);
skald::Result<Reply> decode_reply(std::string_view bytes);

std::string encode_cleaned(const Cleaned& cleaned, std::uint32_t level);
skald::Result<Cleaned> decode_cleaned(std::string_view bytes);

/// For the record of a Receipt, and for a ReceiptAnswer.
inline constexpr Format kReceiptFormat{1, "receipt"};
inline constexpr Format kMarkFormat{1, "mark"};

}  // namespace skald::inbox
