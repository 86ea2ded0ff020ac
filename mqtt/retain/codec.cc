#include "mqtt/retain/codec.h"

#include <variant>

#include "config/base/assert.h"
#include "mqtt/publication_codec.h"

namespace skald::retain {

constexpr Format kCommand{3, "retain command"};
constexpr Format kReply{4, "retain reply"};

std::string encode_command(const Command& command, std::uint32_t level) {
  if (const auto* store = std::get_if<Store>(&command)) {
    const std::size_t count = store->publications.size();
    SKALD_ASSERT(count <= kMaxPublications && store->limits.size() <= count);
  }
  return kCommand.encode(level, command_fields(command));
}
Result<Command> decode_command(std::string_view bytes) {
  Command command;
  if (Status read = kCommand.read(bytes, command_fields(command)); !read) return read.error();
  return command;
}

std::string encode_reply(const Reply& reply, std::uint32_t level) {
  return kReply.encode(level, reply);
}
Result<Reply> decode_reply(std::string_view bytes) { return kReply.decode<Reply>(bytes); }

}  // namespace skald::retain
