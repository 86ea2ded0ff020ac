// The immutable routes of one range. Loops match publishes against them with a plain function call.
//
// Copying takes O(1). The state machine takes a snapshot after applying a batch of commands. The
// store puts it into the node's table (mqtt/broker/dispatch/receivers.h), where any number of loops
// read it. A cached match stays valid until version() changes for its tenant.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/protocol/topic/counted.h"
#include "mqtt/protocol/topic/persistent_map.h"
#include "mqtt/protocol/topic/tenant_tries.h"
#include "mqtt/state/dist/types.h"

namespace skald::dist {

/// The routes of one shared group under one filter.
struct Group {
  std::vector<SessionMember> members;  // sorted by liveness epoch and session
  std::optional<QueueReceiver> queue;
  // True if this entry only serves to look up a declared queue or a stream by its name.
  bool is_alias = false;

  bool empty() const { return members.empty() && !queue; }
};

/// The options of an inbox's subscription. This is the value type of InboxRoutes, whose key is the
/// client id.
struct InboxSubscription {
  std::uint64_t incarnation = 0;
  std::uint32_t id = 0;  // subscription identifier; 0: none
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain_as_published : 1 = false;
  bool no_local : 1 = false;
  std::uint16_t tail_size = 0;  // Length of the user name, which InboxRoute::tail() returns.
};
using InboxRoute = topic::MapEntry<InboxSubscription>;
using InboxRoutes = topic::PersistentMap<InboxSubscription>;  // by client id

/// All receivers of one (tenant, filter). Most filters have just one inbox, so the other kinds of
/// receivers are allocated on demand.
class RouteSet : public topic::Counted {
 public:
  struct Others {
    std::vector<NodeReceiver> nodes;     // sorted
    topic::PersistentMap<Group> groups;  // by the id of their queue
  };

  RouteSet() = default;
  RouteSet(const RouteSet& set) : Counted(), inboxes(set.inboxes) {
    if (set.others_) others() = *set.others_;
  }

  const std::vector<NodeReceiver>& nodes() const { return (others_ ? *others_ : kNone).nodes; }
  const topic::PersistentMap<Group>& groups() const { return (others_ ? *others_ : kNone).groups; }
  Others& others() { return *(others_ ? others_ : others_ = std::make_unique<Others>()); }
  bool empty() const { return inboxes.empty() && nodes().empty() && groups().empty(); }

  InboxRoutes inboxes;

 private:
  static const Others kNone;

  std::unique_ptr<Others> others_;
};

/// The inboxes that subscribe to one topic. If several subscriptions of an inbox match, the inbox
/// gets one copy of the message, with the highest QoS and all subscription identifiers. Retain As
/// Published applies if any of these subscriptions sets it.
///
/// All publications to the topic may share this object. Views stay valid as long as it lives.
class InboxMatches {
 public:
  struct Inbox {
    std::string_view inbox;
    std::uint64_t incarnation = 0;  // the highest incarnation among the matching subscriptions
    codec::QoS qos = codec::QoS::at_most_once;
    bool retain_as_published = false;
    std::uint32_t first_id = 0;
    std::uint32_t ids = 0;
  };
  /// An inbox with a No Local subscription. When its own client is the publisher, use `instead` in
  /// place of the entry in `inboxes`. `instead` covers the client's other matching subscriptions,
  /// and is absent if all of them are No Local.
  struct NoLocal {
    // The id that the inbox's own publications carry (mqtt::persistent_epoch). Despite its type, it
    // is not a node's liveness epoch.
    LivenessEpoch publisher;
    std::uint32_t inbox = 0;  // index into `inboxes`
    std::optional<Inbox> instead;
  };

  /// Builds a result that contains only the given inbox, whatever it has subscribed to.
  /// `subscription_id` is sent to the client, unless it is 0.
  static std::shared_ptr<const InboxMatches> named(std::string inbox,
                                                   std::uint32_t subscription_id);
  /// Builds a result for the QoS 0 copy of a member of `group`. Null if the member's inbox is not
  /// among `inboxes`.
  std::shared_ptr<const InboxMatches> of_member(std::string_view tenant, std::string_view group,
                                                const SessionMember& member) const;

  /// Builds the matches for a subset of a topic's inboxes, when there are too many to serve at once
  /// (see is_fleet()).
  /// Requires: `routes` is not empty, and the routes outlive the result. If an inbox is included,
  /// all of its matching routes must be included.
  static std::shared_ptr<const InboxMatches> of(std::string_view tenant,
                                                std::vector<const InboxRoute*> routes);

  /// True if the topic has too many inboxes to serve in one step. In that case `inboxes` is empty
  /// and no permissions have been checked. The caller must iterate over filters() instead.
  bool is_fleet() const { return inboxes.empty(); }
  const std::vector<InboxRoutes>& filters() const { return filters_; }

  std::vector<Inbox> inboxes;  // each once, in no useful order
  std::vector<NoLocal> no_local;
  std::string shared_group;  // set only by of_member()

  /// The inbox's subscription identifiers, sorted. There may be duplicates, because a client may
  /// use one identifier for many filters.
  std::span<const std::uint32_t> ids_of(const Inbox& inbox) const {
    return std::span(ids_).subspan(inbox.first_id, inbox.ids);
  }
  /// The entry in no_local of the session that publishes with this id; null if it has none.
  const NoLocal* own_of(LivenessEpoch publisher) const {
    for (const NoLocal& one : no_local) {
      if (one.publisher == publisher) return &one;
    }
    return nullptr;
  }
  /// True if any inbox is granted this QoS, treating QoS 1 and 2 as the same. `own` is the
  /// publisher's entry in no_local, or null if it has none.
  bool reaches(codec::QoS qos, const NoLocal* own) const;
  /// Size in memory, for the limits of caches.
  std::size_t size_bytes() const;

 private:
  friend class Collector;
  using Found = const InboxRoute*;

  void merge(std::string_view tenant, std::vector<Found> found, bool overlapping);
  std::optional<Inbox> merge_one(std::span<const Found> found, bool without_no_local);

  std::vector<std::uint32_t> ids_;
  std::vector<InboxRoutes> filters_;
  std::string name_;         // owns the client id that was passed to named()
  std::size_t of_qos0_ = 0;  // number of inboxes with QoS 0
};

/// The receivers of one topic. Its views and pointers stay valid as long as this object lives, even
/// if the routes change, because it shares ownership of the data.
class Matches {
 public:
  struct SharedGroup {
    std::string_view id;  // the id of the group's queue
    const Group* group = nullptr;
  };

  std::vector<NodeReceiver> nodes;              // sorted, each once
  std::shared_ptr<const InboxMatches> inboxes;  // null if no inbox matches
  std::vector<SharedGroup> groups;              // one for each (filter, group), in no useful order

  bool empty() const { return nodes.empty() && !inboxes && groups.empty(); }
  void clear();

 private:
  friend class Collector;

  std::vector<topic::Ref<const RouteSet>> keep_;  // keeps `groups` alive
};

/// True if the session of `client_id`, which belongs to `user`, may receive messages of the matched
/// topic.
using MayReceive = absl::FunctionRef<bool(std::string_view client_id, std::string_view user)>;

/// Gathers the receivers of one topic, filter by filter.
class Collector {
 public:
  /// Clears `out`, which receives the result. `may_receive` filters the inboxes.
  Collector(Matches& out, MayReceive may_receive) : out_(out), may_receive_(may_receive) {
    out.clear();
  }

  /// Adds the receivers of a matching filter.
  void add(const topic::Ref<RouteSet>& set);
  /// Call after the last add(). If more than `fleet_above` inbox routes match, they are not listed
  /// (InboxMatches::is_fleet).
  void finish(std::string_view tenant, std::size_t fleet_above);

 private:
  Matches& out_;
  MayReceive may_receive_;
  std::size_t node_sets_ = 0;
  std::vector<InboxRoutes> inbox_sets_;
};

using RouteTries = topic::TenantTries<topic::Ref<RouteSet>>;

class RouteSnapshot {
 public:
  RouteSnapshot() = default;
  explicit RouteSnapshot(RouteTries tries) : tries_(std::move(tries)) {}

  /// Returns a number that changes whenever the tenant's routes change, or 0 if the tenant has no
  /// routes in this snapshot.
  std::uint64_t version(std::string_view tenant) const { return tries_.version(tenant); }

  /// Replaces `out` by the receivers of `topic`, a valid topic name; see Collector.
  void match(
      std::string_view tenant, std::string_view topic, Matches& out,
      MayReceive may_receive = [](auto, auto) { return true; },
      std::size_t fleet_above = SIZE_MAX) const;

  const RouteTries& tries() const { return tries_; }

  /// Returns the receivers of exactly this tenant and filter, or null if there are none.
  const RouteSet* find(std::string_view tenant, std::string_view filter) const;
  const InboxRoute* find_inbox(std::string_view tenant, std::string_view filter,
                               std::string_view client_id) const;
  /// The sets of the filters that `pattern` matches, if they are taken as topic names.
  std::vector<const RouteSet*> find_all(std::string_view tenant, std::string_view pattern) const;

 private:
  RouteTries tries_;
};

}  // namespace skald::dist
