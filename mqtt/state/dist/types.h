// The data of the dist range: routes from (tenant, filter) to receivers, and the commands on them.
//
// Kinds of receivers (design.md section 5):
// * NodeReceiver: a node with transient, unshared subscribers. Only that node knows which loops and
//   sessions want the filter (mqtt/broker/dispatch/node_routes.h).
// * InboxReceiver: a persistent session, connected or not.
// * GroupReceiver: a connected member of `$share/<group>/<filter>`, for messages of QoS 0.
// * QueueReceiver: the queue of a shared group (mqtt/state/queue/types.h), for all other messages;
//   or a stream (mqtt/state/stream/types.h).
// A route of the last three kinds carries an incarnation. Neither an add nor a removal affects a
// newer route, so late retries do no harm.
//
// An inbox route carries all options of its subscription. So the publisher's node can merge a
// session's overlapping subscriptions (dist::InboxMatches) without asking the inbox.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/layout.h"
#include "mqtt/state/stream/names.h"

namespace skald::dist {

// The field list of a receiver is the value of its route's record. The other members are in the key
// (keys.h).

struct NodeReceiver {
  LivenessEpoch epoch;
  bool qos0 = false;  // all its subscriptions to the filter have QoS 0

  auto operator<=>(const NodeReceiver&) const = default;
  void fields(auto& f) {
    if (f.since(3)) f(qos0);
  }
};

struct InboxReceiver {
  std::string inbox;  // the client id, within the tenant
  std::uint64_t incarnation = 0;
  codec::QoS qos = codec::QoS::at_most_once;  // granted
  bool retain_as_published = false;
  bool no_local = false;              // [MQTT-3.8.3-3]
  std::uint32_t subscription_id = 0;  // 0: none
  /// The session's user name; empty if anonymous. It allows checking permissions before a message
  /// is queued. Only the removal of a route may lack it.
  std::optional<std::string> user{};

  auto operator<=>(const InboxReceiver&) const = default;
  void fields(auto& f) {
    f(incarnation);
    f.bits(qos, retain_as_published, no_local, user);
    f(subscription_id);
    if (user) f(*user);
  }
};

/// A connected member of a shared group, identified by `epoch` and `session`.
struct SessionMember {
  LivenessEpoch epoch;
  std::uint64_t session = 0;  // unique within the epoch
  std::uint64_t incarnation = 0;
  std::uint16_t loop = 0;
  codec::QoS qos = codec::QoS::at_most_once;  // granted QoS, shown to operators
  /// The member may read only some topics of the filter, and only its own loop knows which.
  bool is_partial = false;
  /// For a persistent session, the hash of its name (mqtt::persistent_epoch); otherwise 0. With
  /// this and the two options, the publisher's loop can send the member's copy through its inbox.
  std::uint64_t inbox = 0;
  std::uint32_t subscription_id = 0;
  bool retain_as_published = false;

  auto operator<=>(const SessionMember&) const = default;
  void fields(auto& f) {
    f(incarnation, qos);
    f.fixed(loop);
    if (f.since(2)) f(is_partial);
    if (f.since(4)) f(inbox, subscription_id, retain_as_published);
  }
};

struct GroupReceiver {
  std::string group;
  SessionMember member;

  auto operator<=>(const GroupReceiver&) const = default;
  void fields(auto& f) { f(member); }
};

/// The route to a queue, stored under the queue's filter. A declared queue has a second route under
/// queue::alias_of(name), which only serves to find the queue by name. A stream has the routes of a
/// declared queue.
struct QueueReceiver {
  std::string queue;  // its id (mqtt/state/queue/names.h, mqtt/state/stream/names.h)
  std::uint64_t incarnation = 0;
  bool declared = false;
  /// Only in the route by which loops find a declared queue's name: the name of its queue of dead
  /// letters. So loops know which topics arrive there.
  std::string dead_letters{};
  stream::Layout layout{};  ///< only of a stream
  std::string filter{};     ///< see queue::Route

  std::string_view topics() const { return queue::filter_of(queue, filter); }
  bool is_stream() const { return stream::is_id(queue); }
  auto operator<=>(const QueueReceiver&) const = default;
  void fields(auto& f) {
    f(incarnation, declared);
    if (is_stream()) f(layout);
    if (!is_stream() && f.since(2)) f(dead_letters);
    if (f.since(3)) f(filter);
  }
};

using Receiver = std::variant<NodeReceiver, InboxReceiver, GroupReceiver, QueueReceiver>;

/// Says that `receiver` gets the tenant's messages that match `filter`. The filter has no
/// `$share/<group>/` prefix.
struct Route {
  std::string tenant;
  std::string filter;
  Receiver receiver;

  bool operator==(const Route&) const = default;
};

struct RouteChange {
  enum class Kind : std::uint8_t { add, remove };

  Kind kind = Kind::add;
  Route route;
  /// If set, removing the route leaves a tombstone, so that a delayed request cannot add it again.
  /// Such a request may come from the client's earlier connection on a partitioned node.
  bool leaves_tombstone = false;

  bool operator==(const RouteChange&) const = default;
};

/// Limit on the changes in one ChangeRoutes. Never propose more, because the decoder would reject
/// the command.
inline constexpr std::size_t kMaxChanges = 65'536;

/// Changes are applied in order and independently: a refused one does not stop the others.
struct ChangeRoutes {
  std::vector<RouteChange> changes;

  bool operator==(const ChangeRoutes&) const = default;
  void fields(auto& f) { f.at_most(kMaxChanges, changes); }
};

/// Removes the routes and group members of `epoch` and of all earlier epochs of the same node. One
/// command removes at most `limit`, so the proposer repeats it until the reply says that none are
/// left. If the range splits meanwhile, the new ranges need the command, too.
struct EndEpoch {
  LivenessEpoch epoch;
  std::uint32_t limit = 10'000;

  bool operator==(const EndEpoch&) const = default;
  void fields(auto& f) {
    epoch.fixed_fields(f);
    f(limit);
  }
};

using Command = std::variant<ChangeRoutes, EndEpoch>;
auto command_fields(auto& command) {
  return [&command](auto& f) { f.template one_of<ChangeRoutes, EndEpoch>(command, 1); };
}

/// The result of one RouteChange. The first three values count as success.
enum class RouteResult : std::uint8_t {
  done,           // added or replaced, or removed
  unchanged,      // an identical route already exists, or the route to remove does not
  newer_present,  // a newer route or its tombstone exists, and stays as it is
  wrong_range,    // refused: outside this range's boundary; ask the range that has it
  invalid,        // refused: invalid tenant, filter, group or receiver
  foreign_epoch,  // refused: an epoch may only add or remove its own routes
  full,           // refused: the group already has kMaxGroupMembers members
};
constexpr RouteResult highest(RouteResult) { return RouteResult::full; }

/// True if a route command was not carried out and never will be.
constexpr bool is_refused(RouteResult result) { return result >= RouteResult::wrong_range; }

struct Reply {
  std::vector<RouteResult> results;  // one for each RouteChange
  bool more = false;                 // true if an EndEpoch left routes and must be repeated

  bool operator==(const Reply&) const = default;
  void fields(auto& f) {
    f(more);
    f.sparse(kMaxChanges, results);
  }
};

}  // namespace skald::dist
