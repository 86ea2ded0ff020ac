#include "mqtt/records/command.h"

#include "config/base/coding.h"
#include "mqtt/records/table.h"

namespace skald::records {

std::string encode_command(const Command& command) {
  std::string out(1, kCommandMark);
  put_be64(out, command.node.value);
  put_varint(out, command.number);
  for (const Change& change : command.changes) {
    put_bytes(out, change.key);
    put_bytes(out, change.value);
    put_u8(out, change.expected ? 1 : 0);
    if (change.expected) put_bytes(out, *change.expected);
  }
  return out;
}

Result<Command> decode_command(std::string_view bytes) {
  Reader in(bytes);
  if (in.u8() != kCommandMark) in.fail();
  Command command{NodeId{in.be64()}, in.varint(), {}};
  while (!in.rest().empty()) {
    Change& change = command.changes.emplace_back();
    change.key = in.bytes();
    change.value = in.bytes();
    if (in.u8() != 0) change.expected = in.bytes();
    if (!has_kind(change.key) || change.key.starts_with(key_of(Kind::own))) in.fail();
  }
  if (!in.done()) return Error{"a command about operators' records cannot be read"};
  return command;
}

}  // namespace skald::records
