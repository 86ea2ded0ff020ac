#include "mqtt/inbox/codec.h"

#include "mqtt/publication_codec.h"

namespace skald::inbox {

constexpr Format kCommand{7, "inbox command"};
constexpr Format kReply{7, "inbox reply"};

std::string encode_command(const Command& command, std::uint32_t level) {
  return kCommand.encode(level, command);
}
skald::Result<Command> decode_command(std::string_view bytes) {
  return kCommand.decode<Command>(bytes);
}

std::string encode_reply(const Reply& reply, std::uint32_t level) {
  return kReply.encode(level, reply);
}
skald::Result<Reply> decode_reply(std::string_view bytes) { return kReply.decode<Reply>(bytes); }

constexpr Format kCleaned{1, "answer to a bulk deletion"};

std::string encode_cleaned(const Cleaned& cleaned, std::uint32_t level) {
  return kCleaned.encode(level, cleaned);
}
skald::Result<Cleaned> decode_cleaned(std::string_view bytes) {
  return kCleaned.decode<Cleaned>(bytes);
}

}  // namespace skald::inbox
