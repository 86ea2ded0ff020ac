#include "mqtt/state/dist/keys.h"

#include <utility>
#include <variant>

#include "config/base/fields.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::dist {
namespace {

constexpr Format kRouteValue{1, "value of a route"};
constexpr std::uint8_t kNode = 1;
constexpr std::uint8_t kInbox = 2;
constexpr std::uint8_t kMember = 3;
constexpr std::uint8_t kQueue = 4;
constexpr std::uint8_t kSession = 1;  // follows the group in a member's key

void put_liveness_epoch(std::string& out, LivenessEpoch epoch) {
  put_be64(out, epoch.node.value);
  put_be64(out, epoch.number.value);
}

LivenessEpoch read_liveness_epoch(Reader& reader) {
  const NodeId node{reader.be64()};
  return {node, EpochNumber{reader.be64()}};
}

struct PutIdentity {
  std::string& out;

  void operator()(const NodeReceiver& node) const {
    put_u8(out, kNode);
    put_liveness_epoch(out, node.epoch);
  }
  void operator()(const InboxReceiver& inbox) const {
    put_u8(out, kInbox);
    put_ordered(out, inbox.inbox);
  }
  void operator()(const QueueReceiver& queue) const {
    put_u8(out, kQueue);
    put_ordered(out, queue.queue);
  }
  void operator()(const SessionMember& session) const {
    put_u8(out, kSession);
    put_liveness_epoch(out, session.epoch);
    put_be64(out, session.session);
  }
  void operator()(const GroupReceiver& group) const {
    put_u8(out, kMember);
    put_ordered(out, group.group);
    (*this)(group.member);
  }
};

SessionMember read_member(Reader& reader) {
  if (reader.u8() != kSession) reader.fail();
  SessionMember session;
  session.epoch = read_liveness_epoch(reader);
  session.session = reader.be64();
  return session;
}

/// Reuses the strings of an InboxReceiver. Its other members get their defaults.
void read_receiver(Reader& reader, Receiver& receiver) {
  const std::uint8_t kind = reader.u8();
  if (kind == kInbox) {
    auto* inbox = std::get_if<InboxReceiver>(&receiver);
    if (inbox != nullptr)
      *inbox = {.inbox = std::move(inbox->inbox), .user = std::move(inbox->user)};
    reader.ordered((inbox != nullptr ? *inbox : receiver.emplace<InboxReceiver>()).inbox);
  } else if (kind == kMember) {
    std::string group = reader.ordered();
    receiver = GroupReceiver{.group = std::move(group), .member = read_member(reader)};
  } else if (kind == kQueue) {
    receiver = QueueReceiver{.queue = reader.ordered()};
  } else {
    if (kind != kNode) reader.fail();
    receiver = NodeReceiver{.epoch = read_liveness_epoch(reader)};
  }
}

Status read_key(std::string_view key, Route& route) {
  Reader reader(key);
  reader.ordered(route.tenant);
  reader.ordered(route.filter);
  read_receiver(reader, route.receiver);
  return reader.done() ? Status() : Error{"dist: a route's key cannot be read"};
}

}  // namespace

std::string route_key(const Route& route) {
  std::string key;
  key.reserve(route.tenant.size() + route.filter.size() + 32);
  put_ordered(key, route.tenant);
  put_ordered(key, route.filter);
  std::visit(PutIdentity{key}, route.receiver);
  return key;
}

std::string route_value(const Route& route, std::uint32_t level) {
  return kRouteValue.encode(level, [&](auto& f) { std::visit(f, route.receiver); });
}

Result<Route> decode_route_key(std::string_view key) {
  Route route;
  SKALD_RETURN_IF_ERROR(read_key(key, route));
  return route;
}

Status check_storable(const Route& route) {
  const auto* inbox = std::get_if<InboxReceiver>(&route.receiver);
  if (inbox == nullptr || (inbox->user && !route.filter.starts_with(topic::kQueue))) return {};
  return Error{"dist: a route to an inbox lacks its user, or has the filter of a queue"};
}

const std::string& tombstone_prefix() {
  static const std::string prefix = [] {
    std::string key;
    put_ordered(key, "");
    put_ordered(key, "");
    return key;
  }();
  return prefix;
}

Status decode_route(std::string_view key, std::string_view value, Route& route) {
  SKALD_RETURN_IF_ERROR(read_key(key, route));
  return kRouteValue.read(value, [&](auto& f) { std::visit(f, route.receiver); });
}

Result<Route> decode_route(std::string_view key, std::string_view value) {
  Route route;
  SKALD_RETURN_IF_ERROR(decode_route(key, value, route));
  return route;
}

std::optional<std::string> group_prefix(std::string_view key) {
  Reader reader(key);
  reader.ordered();
  reader.ordered();
  if (reader.u8() != kMember) return std::nullopt;
  reader.ordered();
  if (!reader.ok() || reader.rest().empty()) return std::nullopt;
  return std::string(key.substr(0, key.size() - reader.rest().size()));
}

}  // namespace skald::dist
