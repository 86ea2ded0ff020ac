#include "mqtt/dist/keys.h"

#include <utility>
#include <variant>

#include "config/base/coding.h"
#include "config/base/finished.h"
#include "mqtt/topic/topic.h"

namespace skald::dist {
namespace {

constexpr std::uint8_t kRecordVersion = 1;
constexpr std::uint8_t kNode = 1;
constexpr std::uint8_t kInbox = 2;
constexpr std::uint8_t kMember = 3;
constexpr std::uint8_t kQueue = 4;
constexpr std::uint8_t kSession = 1;  // follows the group in a member's key

constexpr unsigned kRetainAsPublished = 1U << 2;  // flag in the options byte; bits 0-1 are the QoS
constexpr unsigned kNoLocal = 1U << 3;
constexpr unsigned kHasUser = 1U << 4;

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

struct PutRest {
  std::string& out;

  void operator()(const NodeReceiver&) const {}
  void operator()(const InboxReceiver& inbox) const {
    put_varint(out, inbox.incarnation);
    put_u8(out, static_cast<std::uint8_t>(static_cast<unsigned>(inbox.qos) |
                                          (inbox.retain_as_published ? kRetainAsPublished : 0U) |
                                          (inbox.no_local ? kNoLocal : 0U) |
                                          (inbox.user ? kHasUser : 0U)));
    put_varint(out, inbox.subscription_id);
    if (inbox.user) put_bytes(out, *inbox.user);
  }
  void operator()(const QueueReceiver& queue) const {
    put_varint(out, queue.incarnation);
    put_u8(out, queue.declared ? 1 : 0);
  }
  void operator()(const SessionMember& session) const {
    put_varint(out, session.incarnation);
    put_u8(out, static_cast<std::uint8_t>(session.qos));
    put_be16(out, session.loop);
  }
  void operator()(const GroupReceiver& group) const { (*this)(group.member); }
};

codec::QoS qos_of(unsigned qos, Reader& reader) {
  if (qos > 2) reader.fail();
  return static_cast<codec::QoS>(qos);
}

struct ReadRest {
  Reader& reader;

  void operator()(NodeReceiver&) const {}
  void operator()(InboxReceiver& inbox) const {
    inbox.incarnation = reader.varint();
    const unsigned options = reader.u8();
    const std::uint64_t id = reader.varint();
    inbox.qos = qos_of(options & ~(kRetainAsPublished | kNoLocal | kHasUser), reader);
    inbox.retain_as_published = (options & kRetainAsPublished) != 0;
    inbox.no_local = (options & kNoLocal) != 0;
    inbox.subscription_id = static_cast<std::uint32_t>(id);
    if (id > UINT32_MAX) reader.fail();
    if ((options & kHasUser) != 0) {
      inbox.user = reader.bytes();
    } else {
      inbox.user.reset();
    }
  }
  void operator()(QueueReceiver& queue) const {
    queue.incarnation = reader.varint();
    const std::uint8_t declared = reader.u8();
    if (declared > 1) reader.fail();
    queue.declared = declared == 1;
  }
  void operator()(SessionMember& session) const {
    session.incarnation = reader.varint();
    session.qos = qos_of(reader.u8(), reader);
    session.loop = reader.be16();
  }
  void operator()(GroupReceiver& group) const { (*this)(group.member); }
};

SessionMember read_member(Reader& reader) {
  if (reader.u8() != kSession) reader.fail();
  SessionMember session;
  session.epoch = read_liveness_epoch(reader);
  session.session = reader.be64();
  return session;
}

/// Reuses the memory of an InboxReceiver. ReadRest sets its other fields.
void read_receiver(Reader& reader, Receiver& receiver) {
  const std::uint8_t kind = reader.u8();
  if (kind == kInbox) {
    auto* inbox = std::get_if<InboxReceiver>(&receiver);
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

std::string route_value(const Route& route) {
  std::string value;
  put_u8(value, kRecordVersion);
  std::visit(PutRest{value}, route.receiver);
  return value;
}

Result<Route> decode_route_key(std::string_view key) {
  Route route;
  if (const Status read = read_key(key, route); !read) return read.error();
  return route;
}

Status check_storable(const Route& route) {
  const auto* inbox = std::get_if<InboxReceiver>(&route.receiver);
  if (inbox == nullptr || (inbox->user && !route.filter.starts_with(topic::kQueue))) return {};
  return Error{"dist: a route has a format from before Skald 1.0.0"};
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
  if (Status read = read_key(key, route); !read) return read;
  Reader reader(value);
  reader.version(kRecordVersion);
  std::visit(ReadRest{reader}, route.receiver);
  if (!reader.done()) return unreadable(reader, "value of a route");
  return {};
}

Result<Route> decode_route(std::string_view key, std::string_view value) {
  Route route;
  if (const Status read = decode_route(key, value, route); !read) return read.error();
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
