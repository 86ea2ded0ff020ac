#include "mqtt/dist/codec.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "config/base/finished.h"
#include "kv/range/batch_reply.h"
#include "mqtt/dist/keys.h"

namespace skald::dist {
namespace {

constexpr std::uint8_t kCommandVersion = 1;
constexpr std::uint8_t kChange = 1;
constexpr std::uint8_t kEndEpoch = 2;
constexpr std::uint8_t kAdd = 1;
constexpr std::uint8_t kRemove = 2;
constexpr std::uint8_t kRemoveWithTombstone = 5;

/// Returns an upper bound on the encoded size of the route in a command.
std::size_t weight(const Route& route) {
  constexpr std::size_t kNumbers = 100;
  std::size_t bytes = kNumbers + route.tenant.size() + route.filter.size();
  if (const auto* inbox = std::get_if<InboxReceiver>(&route.receiver)) {
    bytes += inbox->inbox.size() + (inbox->user ? inbox->user->size() : 0);
  } else if (const auto* group = std::get_if<GroupReceiver>(&route.receiver)) {
    bytes += group->group.size();
  } else if (const auto* queue = std::get_if<QueueReceiver>(&route.receiver)) {
    bytes += queue->queue.size();
  }
  return bytes;
}

ChangeRoutes read_changes(Reader& reader) {
  ChangeRoutes command;
  const std::uint64_t count = reader.varint();
  if (count > kMaxChanges) reader.fail();
  for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
    const std::uint8_t kind = reader.u8();
    const std::string_view key = reader.bytes();
    Result<Route> route = decode_route(key, reader.bytes());
    const bool removes = kind == kRemove || kind == kRemoveWithTombstone;
    if (!route || !(removes || (kind == kAdd && check_storable(*route)))) {
      reader.fail();
      break;
    }
    command.changes.push_back({.kind = removes ? RouteChange::Kind::remove : RouteChange::Kind::add,
                               .route = std::move(*route),
                               .leaves_tombstone = kind == kRemoveWithTombstone});
  }
  return command;
}

EndEpoch read_end_epoch(Reader& reader) {
  EndEpoch command;
  command.epoch.node.value = reader.be64();
  command.epoch.number.value = reader.be64();
  const std::uint64_t limit = reader.varint();
  if (limit > UINT32_MAX) reader.fail();
  command.limit = static_cast<std::uint32_t>(limit);
  return command;
}

}  // namespace

std::size_t fit_in_command(std::span<const RouteChange> changes) {
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const RouteChange& change : changes.first(std::min(changes.size(), kChangesPerCommand))) {
    bytes += weight(change.route);
    if (count > 0 && bytes > kBytesPerCommand) break;
    ++count;
  }
  return count;
}

std::string encode_command(const Command& command) {
  std::string out;
  put_u8(out, kCommandVersion);
  if (const auto* end = std::get_if<EndEpoch>(&command)) {
    put_u8(out, kEndEpoch);
    put_be64(out, end->epoch.node.value);
    put_be64(out, end->epoch.number.value);
    put_varint(out, end->limit);
    return out;
  }
  const auto& changes = std::get<ChangeRoutes>(command).changes;
  SKALD_ASSERT(changes.size() <= kMaxChanges);
  put_u8(out, kChange);
  put_varint(out, changes.size());
  for (const RouteChange& change : changes) {
    if (change.kind == RouteChange::Kind::remove) {
      put_u8(out, change.leaves_tombstone ? kRemoveWithTombstone : kRemove);
    } else {
      put_u8(out, kAdd);
    }
    put_bytes(out, route_key(change.route));
    put_bytes(out, route_value(change.route));
  }
  return out;
}

Result<Command> decode_command(std::string_view bytes) {
  Reader reader(bytes);
  reader.version(kCommandVersion);
  const std::uint8_t kind = reader.u8();
  Command command;
  if (kind == kChange) {
    command = read_changes(reader);
  } else if (kind == kEndEpoch) {
    command = read_end_epoch(reader);
  } else {
    reader.fail();
  }
  return finished(reader, std::move(command), "dist command");
}

std::string encode_reply(const Reply& reply) {
  return range::encode_batch_reply(kCommandVersion, reply);
}

Result<Reply> decode_reply(std::string_view bytes) {
  return range::decode_batch_reply<Reply>(bytes, kCommandVersion, kMaxChanges, RouteResult::full,
                                          "dist reply");
}

}  // namespace skald::dist
