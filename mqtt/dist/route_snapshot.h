// The immutable routes of one range. Loops match publishes against them with a plain function call.
//
// Copying takes O(1). The state machine makes one after a batch of applies, the shell publishes it
// through one atomic pointer, and any number of loops read it; it never changes. A cached match of
// a tenant is valid as long as version(tenant) of the current snapshot is that of the match.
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
#include "mqtt/dist/types.h"
#include "mqtt/topic/counted.h"
#include "mqtt/topic/persistent_map.h"
#include "mqtt/topic/tenant_tries.h"

namespace skald::dist {

/// The routes of one shared group under one filter.
struct Group {
  std::vector<SessionMember> members;  // sorted by identity
  std::optional<QueueReceiver> queue;
  bool is_alias = false;  // see QueueReceiver

  bool empty() const { return members.empty() && !queue; }
};

/// The stored part of an inbox's subscription; the inbox's name is the key.
struct InboxSubscription {
  std::uint64_t incarnation = 0;
  std::uint32_t id = 0;  // subscription identifier; 0: none
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain_as_published = false;
  bool no_local = false;
  std::optional<std::string> user{};  // see InboxReceiver
};

/// All receivers of one (tenant, filter).
struct RouteSet : topic::Counted {
  std::vector<LivenessEpoch> nodes;                 // sorted
  topic::PersistentMap<InboxSubscription> inboxes;  // by client id
  topic::PersistentMap<Group> groups;               // by the id of their queue

  bool empty() const { return nodes.empty() && inboxes.empty() && groups.empty(); }
};

/// The inboxes of one topic. The overlapping subscriptions of each are merged: one copy, the
/// highest QoS, all subscription identifiers, and RETAIN as published if any of them asks for that.
/// Views live as long as this object, which all publications to the topic may share.
class InboxMatches {
 public:
  struct Inbox {
    std::string_view inbox;
    std::uint64_t incarnation = 0;  // the newest of the matching subscriptions
    codec::QoS qos = codec::QoS::at_most_once;
    bool retain_as_published = false;
    std::uint32_t first_id = 0;
    std::uint32_t ids = 0;
  };
  /// An inbox that has a subscription with No Local, and its share of its own publications.
  struct NoLocal {
    // mqtt::persistent_epoch of the inbox: it is never the liveness epoch of a node
    LivenessEpoch publisher;
    std::uint32_t inbox = 0;  // position
    std::optional<Inbox> instead;
  };

  /// One inbox, whatever it has subscribed to. `subscription_id`: to be told to its client, or 0.
  static std::shared_ptr<const InboxMatches> named(std::string inbox,
                                                   std::uint32_t subscription_id);

  std::vector<Inbox> inboxes;  // each once, in no useful order; never empty
  std::vector<NoLocal> no_local;

  /// Sorted by number. Clients may use one identifier for many filters.
  std::span<const std::uint32_t> ids_of(const Inbox& inbox) const {
    return std::span(ids_).subspan(inbox.first_id, inbox.ids);
  }
  /// True if some inbox is granted QoS 0, or for a higher `qos`, QoS 1 or 2. `own`: null, or the
  /// entry of no_local for the inbox that published.
  bool reaches(codec::QoS qos, const NoLocal* own) const;
  /// Size in memory, for the limits of caches.
  std::size_t size_bytes() const;

 private:
  friend class Collector;
  struct Found {
    std::string_view inbox;
    const InboxSubscription* subscription;
  };

  void merge(std::string_view tenant, std::vector<Found> found, bool overlapping);
  std::optional<Inbox> merge_one(std::span<const Found> found, bool without_no_local);

  std::vector<std::uint32_t> ids_;
  std::vector<topic::Ref<const RouteSet>> keep_;
  std::string name_;         // of named()
  std::size_t of_qos0_ = 0;  // number of inboxes with QoS 0
};

/// The receivers of one topic. Views and pointers live as long as this object: it keeps everything
/// that they point into, even after newer snapshots have replaced the one that was matched.
class Matches {
 public:
  struct SharedGroup {
    std::string_view id;  // of its queue
    const Group* group = nullptr;
  };

  std::vector<LivenessEpoch> nodes;             // sorted, each once
  std::shared_ptr<const InboxMatches> inboxes;  // null: none
  std::vector<SharedGroup> groups;              // one for each (filter, group), in no useful order

  bool empty() const { return nodes.empty() && !inboxes && groups.empty(); }
  void clear();

 private:
  friend class Collector;

  std::vector<topic::Ref<const RouteSet>> keep_;  // of groups
};

/// True if the session of `client_id`, which belongs to `user`, may receive messages of the matched
/// topic.
using MayReceive = absl::FunctionRef<bool(std::string_view client_id, std::string_view user)>;

/// Gathers the receivers of one topic, filter by filter.
class Collector {
 public:
  /// Replaces `out`. `may_receive` is asked about the inboxes.
  Collector(Matches& out, MayReceive may_receive) : out_(out), may_receive_(may_receive) {
    out.clear();
  }

  /// The receivers of a filter that matches.
  void add(const topic::Ref<RouteSet>& set);
  /// No filter is left.
  void finish(std::string_view tenant);

 private:
  Matches& out_;
  MayReceive may_receive_;
  std::size_t node_sets_ = 0;
  std::vector<InboxMatches::Found> found_;
  std::vector<topic::Ref<const RouteSet>> inbox_sets_;
};

using RouteTries = topic::TenantTries<topic::Ref<RouteSet>>;

class RouteSnapshot {
 public:
  RouteSnapshot() = default;
  explicit RouteSnapshot(RouteTries tries) : tries_(std::move(tries)) {}

  /// 0: the tenant has no routes here.
  std::uint64_t version(std::string_view tenant) const { return tries_.version(tenant); }

  /// Replaces `out` by the receivers of `topic`, a valid topic name; see Collector.
  void match(
      std::string_view tenant, std::string_view topic, Matches& out,
      MayReceive may_receive = [](auto, auto) { return true; }) const;

  /// The exact (tenant, filter); null when absent.
  const RouteSet* find(std::string_view tenant, std::string_view filter) const;

 private:
  RouteTries tries_;
};

}  // namespace skald::dist
