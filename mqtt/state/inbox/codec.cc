#include "mqtt/state/inbox/codec.h"

#include "mqtt/protocol/publication_codec.h"

namespace skald::inbox {

constexpr Format kCommand{7, "inbox command"};
constexpr Format kReply{7, "inbox reply"};

std::string encode_command(const Command& command, std::uint32_t level) {
  std::string bytes;
  append_command(bytes, command, level);
  return bytes;
}
void append_command(std::string& out, const Command& command, std::uint32_t level) {
  kCommand.append(out, level, command);
}
skald::Result<Command> decode_command(std::string_view bytes) {
  Command command;
  SKALD_RETURN_IF_ERROR(read_command(bytes, command));
  return command;
}
Status read_command(std::string_view bytes, Command& command) {
  return kCommand.read(bytes, command);
}

std::string encode_reply(const Reply& reply, std::uint32_t level) {
  constexpr std::size_t kLeastResultBytes = 8;
  std::size_t expected = 2;
  for (const OperationResult& one : reply.results)
    expected += kLeastResultBytes + one.answer.size();
  std::string bytes;
  bytes.reserve(expected);
  kReply.append(bytes, level, reply);
  return bytes;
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
