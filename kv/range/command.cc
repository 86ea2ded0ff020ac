#include "kv/range/command.h"

#include "config/base/coding.h"
#include "config/base/finished.h"

namespace skald::range {
namespace {

constexpr std::uint8_t kCommandVersion = 1;

std::uint32_t read_u32(Reader& in) {
  const std::uint64_t value = in.varint();
  if (value > UINT32_MAX) in.fail();
  return static_cast<std::uint32_t>(value);
}

LivenessEpoch read_liveness_epoch(Reader& in) {
  LivenessEpoch epoch;
  epoch.node.value = in.varint();
  epoch.number.value = in.varint();
  return epoch;
}

void put_liveness_epoch(std::string& out, const LivenessEpoch& epoch) {
  put_varint(out, epoch.node.value);
  put_varint(out, epoch.number.value);
}

struct Put {
  std::string& out;

  void operator()(const UserCommand& command) const {
    put_liveness_epoch(out, command.channel.epoch);
    put_varint(out, command.channel.number);
    put_varint(out, command.seq);
    put_varint(out, command.boundary_ver);
    put_bytes(out, command.bytes);
  }
  void operator()(const EndEpochCommand& command) const {
    put_liveness_epoch(out, command.epoch);
    put_bytes(out, command.bytes);
  }
  void operator()(const SplitCommand& command) const {
    put_varint(out, command.epoch.conf_ver);
    put_varint(out, command.epoch.boundary_ver);
    put_bytes(out, command.key);
    put_varint(out, command.child.value);
  }
  void operator()(const SetLevelCommand& command) const { put_varint(out, command.level); }
};

}  // namespace

std::string encode(const Command& command) {
  std::string out;
  put_u8(out, kCommandVersion);
  put_varint(out, command.level);
  put_varint(out, command.stamp_us);
  put_u8(out, static_cast<std::uint8_t>(command.body.index()));
  std::visit(Put{out}, command.body);
  return out;
}

std::uint32_t level_of_command(std::string_view bytes) {
  Reader in(bytes);
  in.version(kCommandVersion);
  const std::uint32_t level = read_u32(in);
  return in.ok() ? level : 0;
}

Result<Command> decode_command(std::string_view bytes, std::uint32_t level) {
  Reader in(bytes);
  in.version(kCommandVersion);
  Command command;
  command.level = read_u32(in);
  if (in.ok() && command.level > level) {
    return Error{"range command: needs level " + std::to_string(command.level) +
                 ", this release has " + std::to_string(level)};
  }
  command.stamp_us = in.varint();
  switch (in.u8()) {
    case 0: {
      UserCommand user;
      user.channel.epoch = read_liveness_epoch(in);
      user.channel.number = read_u32(in);
      user.seq = in.varint();
      user.boundary_ver = in.varint();
      user.bytes = in.bytes();
      command.body = std::move(user);
      break;
    }
    case 1: {
      EndEpochCommand end;
      end.epoch = read_liveness_epoch(in);
      end.bytes = in.bytes();
      command.body = std::move(end);
      break;
    }
    case 2: {
      SplitCommand split;
      split.epoch.conf_ver = in.varint();
      split.epoch.boundary_ver = in.varint();
      split.key = in.bytes();
      split.child.value = in.varint();
      command.body = std::move(split);
      break;
    }
    case 3:
      command.body = SetLevelCommand{read_u32(in)};
      break;
    default:
      in.fail();
  }
  return finished(in, std::move(command), "range command");
}

std::string encode(const ConfigContext& context) {
  std::string out;
  put_u8(out, kCommandVersion);
  put_u8(out, context.recovery ? 1 : 0);
  put_varint(out, context.stores.size());
  for (const auto& [replica, store] : context.stores) {
    put_varint(out, replica.value);
    put_varint(out, store.value);
  }
  return out;
}

Result<ConfigContext> decode_config_context(std::string_view bytes) {
  ConfigContext context;
  // Raft itself appends the entry that ends a joint configuration, and gives it no context.
  if (bytes.empty()) return context;
  Reader in(bytes);
  in.version(kCommandVersion);
  const std::uint8_t recovery = in.u8();
  if (recovery > 1) in.fail();
  context.recovery = recovery == 1;
  std::uint64_t count = in.varint();
  if (count > 2 * raft::kMembersMax) in.fail();
  for (; in.ok() && count > 0; --count) {
    const ReplicaId replica{in.varint()};
    context.stores.emplace_back(replica, StoreId{in.varint()});
  }
  if (!in.done()) return Error{"configuration context: cannot be read"};
  return context;
}

}  // namespace skald::range
