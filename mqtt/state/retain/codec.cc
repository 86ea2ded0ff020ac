#include "mqtt/state/retain/codec.h"

#include <variant>

#include "config/base/assert.h"
#include "mqtt/protocol/publication_codec.h"

namespace skald::retain {

constexpr Format kCommand{3, "retain command"};
constexpr Format kReply{4, "retain reply"};

std::string encode_command(const Command& command, std::uint32_t level) {
  std::string out;
  if (const auto* store = std::get_if<Store>(&command)) {
    const std::size_t count = store->publications.size();
    SKALD_ASSERT(count <= kMaxPublications && store->limits.size() <= count);
    std::size_t bytes = 0;
    for (const mqtt::PublicationRef& one : store->publications) bytes += one->size_bytes();
    out.reserve(bytes);  // a publication is smaller on the wire than in memory
  }
  kCommand.append(out, level, command_fields(command));
  return out;
}
Result<Command> decode_command(std::string_view bytes) {
  Command command;
  SKALD_RETURN_IF_ERROR(kCommand.read(bytes, command_fields(command)));
  return command;
}

std::string encode_reply(const Reply& reply, std::uint32_t level) {
  return kReply.encode(level, reply);
}
Result<Reply> decode_reply(std::string_view bytes) { return kReply.decode<Reply>(bytes); }

}  // namespace skald::retain
