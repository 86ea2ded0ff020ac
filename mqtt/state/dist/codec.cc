#include "mqtt/state/dist/codec.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/base/assert.h"
#include "config/base/fields.h"
#include "mqtt/state/dist/keys.h"

namespace skald::dist {
namespace {

constexpr Format kCommand{1, "dist command"};
constexpr Format kReply{1, "dist reply"};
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
    bytes += queue->queue.size() + queue->dead_letters.size();
  }
  return bytes;
}

}  // namespace

/// A change contains its route as the key and value of a record.
void fields(auto& f, RouteChange& change) {
  using enum RouteChange::Kind;
  std::uint8_t kind = change.kind == add        ? kAdd
                      : change.leaves_tombstone ? kRemoveWithTombstone
                                                : kRemove;
  if (!f.reads()) return f(kind, route_key(change.route), route_value(change.route, f.level()));
  std::string_view key, value;
  f(kind, key, value);
  change.leaves_tombstone = kind == kRemoveWithTombstone;
  change.kind = kind == kRemove || change.leaves_tombstone ? remove : add;
  f.check(decode_route(key, value, change.route) &&
          (change.kind == remove || (kind == kAdd && check_storable(change.route))));
}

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

std::string encode_command(const Command& command, std::uint32_t level) {
  const auto* routes = std::get_if<ChangeRoutes>(&command);
  SKALD_ASSERT(routes == nullptr || routes->changes.size() <= kMaxChanges);
  return kCommand.encode(level, command_fields(command));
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

}  // namespace skald::dist
