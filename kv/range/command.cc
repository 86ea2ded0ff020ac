#include "kv/range/command.h"

#include "config/base/fields.h"

namespace skald::range {

constexpr Format kCommandFormat{1, "range command"};
constexpr Format kContextFormat{1, "configuration context"};

std::string encode(const Command& command) {
  constexpr std::size_t kUsualHeadBytes = 48;
  std::string out;
  if (const auto* user = std::get_if<UserCommand>(&command.body))
    out.reserve(kUsualHeadBytes + user->bytes.size());
  kCommandFormat.append(out, command.level, command);
  return out;
}

std::uint32_t level_of_command(std::string_view bytes) {
  Reader in(bytes);
  const std::uint8_t version = in.u8();  // at most the level: see Format
  const std::uint64_t level = in.varint();
  return version != 0 && version <= level && level <= UINT32_MAX ? static_cast<std::uint32_t>(level)
                                                                 : 0;
}

Result<Command> decode_command(std::string_view bytes, std::uint32_t level) {
  if (const std::uint32_t needed = level_of_command(bytes); needed > level) {
    return Error{"range command: needs level " + std::to_string(needed) + ", this release has " +
                 std::to_string(level)};
  }
  return kCommandFormat.decode<Command>(bytes);
}

std::string encode(const ConfigContext& context) {
  return kContextFormat.encode(kNoLevel, context);
}

Result<ConfigContext> decode_config_context(std::string_view bytes) {
  // Raft itself appends the entry that ends a joint configuration, and gives it no context.
  return bytes.empty() ? ConfigContext{} : kContextFormat.decode<ConfigContext>(bytes);
}

}  // namespace skald::range
