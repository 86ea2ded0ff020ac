#include "mqtt/access/records/command.h"

#include "config/base/fields.h"
#include "mqtt/access/records/table.h"

namespace skald::records {

constexpr Format kCommand{kCommandMark, "command about operators' records"};

std::string encode_command(const Command& command) { return kCommand.encode(kNoLevel, command); }

Result<Command> decode_command(std::string_view bytes) {
  Command command;
  const auto check_keys = [&command](FieldReader& f) {
    for (const Change& change : command.changes)
      f.check(has_kind(change.key) && !change.key.starts_with(key_of(Kind::own)));
  };
  SKALD_RETURN_IF_ERROR(kCommand.read(bytes, command, check_keys));
  return command;
}

}  // namespace skald::records
