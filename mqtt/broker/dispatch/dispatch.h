// The dispatch core of one loop: takes a publication to all its receivers.
//
// Topics are matched against an immutable snapshot of the node's receivers (receivers.h). Receivers
// on this loop get the message at once. Messages for other loops are collected in one batch per
// loop. Messages for persistent sessions are collected in lists for their inbox ranges
// (inbox_delivery.h).
//
// Owned by the loop's broker. It is single-threaded and does no I/O, so the caller must flush the
// sockets and send the batches.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/broker/dispatch/back_pressure.h"
#include "mqtt/broker/dispatch/chooser.h"
#include "mqtt/broker/dispatch/delivery_watcher.h"
#include "mqtt/broker/dispatch/fan_out.h"
#include "mqtt/broker/dispatch/handed_out.h"
#include "mqtt/broker/dispatch/inbox_delivery.h"
#include "mqtt/broker/dispatch/inbox_rights.h"
#include "mqtt/broker/dispatch/match_cache.h"
#include "mqtt/broker/dispatch/received_topics.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/broker/dispatch/to_nodes.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/broker/wire/delivery_channel.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/state/dist/route_snapshot.h"
#include "mqtt/state/inbox/types.h"

namespace skald::dispatch {

/// The reason shown in traces when No Local suppresses a delivery.
inline constexpr const char* kNoLocal = "its own message, and its subscription has No Local";

/// One publication for another loop of this node.
struct LoopItem {
  mqtt::PublicationRef publication;
  wire::Member member{};
  RemotePublisher remote{};  // set if the publication comes from another node
};

/// The messages from one burst of input that go to one other loop.
struct LoopBatch {
  Credit credit;  // to be returned to the sending loop
  std::vector<LoopItem> items;
};

/// The outcome of publish().
struct PublishResult {
  bool matched = false;  // somebody has a matching subscription
  /// The publication goes to inboxes or queues; see inserts() and queues(). Its ack waits for them.
  bool pending = false;
  /// The publication goes to other nodes at QoS 1 or 2; see to_nodes().
  bool awaits_nodes = false;
  /// True if it goes only to inserts() and queues(). Their answers then tell whether anybody has
  /// got it.
  bool only_stored = false;
};

class Dispatch {
 public:
  struct Options {
    std::uint16_t loop = 0;
    std::uint16_t loops = 1;
    LivenessEpoch epoch;
    std::uint64_t seed = 0;
    std::size_t match_cache_entries = 65'536;
    std::size_t match_cache_bytes = 64 * 1024 * 1024;
    bool alone = true;  // no other node publishes to the clients of this one
    // Flush a session during a burst once its output reaches this size.
    std::size_t flush_from_bytes = 64 * 1024;
    BackPressure::Options back_pressure;
    std::size_t fleet_above = FleetOptions().above;
  };

  /// `receivers` (the node's table) and `workspace` must outlive this object.
  Dispatch(const Options& options, session::Workspace& workspace, NodeReceivers& receivers);

  /// Call before handling a burst of input. The next match then refreshes the snapshot of
  /// receivers, so it sees every subscription that exists now.
  void new_burst() { may_be_stale_ = true; }

  /// Lets go of the snapshot until the next match: it keeps old routes in memory, and makes changes
  /// of the table copy the nodes that it shares. Also frees a match cache that is hardly used.
  void tick(mqtt::TimeMs now_ms);

  /// Sets the source of the tenants' fan-out limits. Pass null if no tenant has such a limit.
  void limit_fan_out(FanOutLimits* limits);
  /// Sets the permission check for deliveries to persistent sessions; null allows everything. Call
  /// it again whenever permissions change.
  void authorize_inboxes(InboxRights* rights);
  void report_deliveries(DeliveryWatcher* watcher) { watcher_ = watcher; }

  // -- sessions of this loop ----------------------------------------------------------------------

  /// Registers a connected session. `number` becomes its id on this loop (Session::number). If it
  /// is 0, the session number in Session::publisher() is used.
  void add(session::Session& session, std::uint64_t number = 0);
  /// Unregisters a session that has ended. The caller must have removed its subscriptions.
  void remove(session::Session& session);
  session::Session* find(std::uint64_t number) const;

  /// Adds a subscription, which takes effect on all loops of this node at once. Use it only for
  /// unshared subscriptions of transient sessions, and for $SYS. Returns what the loop now needs
  /// for the filter, and whether that has changed.
  std::pair<RouteNeed, bool> subscribe(session::Session& session, std::string_view filter,
                                       const session::Session::Subscription& subscription,
                                       bool replace);
  /// Removes a subscription. Returns the same.
  std::pair<RouteNeed, bool> unsubscribe(session::Session& session, std::string_view filter);
  /// The route to an inbox, as this node has it, or null. Valid until the next match or lookup.
  const dist::InboxRoute* inbox_route(std::string_view tenant, std::string_view filter,
                                      std::string_view client_id);

  /// A local member of a `$share` group, for direct delivery of QoS 0 messages.
  struct Member {
    session::Session* session = nullptr;
    session::Session::Subscription subscription;
    std::string group;  // the group's name
  };
  /// Registers a member of the group whose group_hash() is `group`. Call remove_member() before
  /// removing the member's session.
  void add_member(std::uint64_t group, const Member& member) {
    members_[{member.session->number, group}] = member;
  }
  void remove_member(std::uint64_t group, const session::Session& session) {
    members_.erase({session.number, group});
  }

  /// Returns the declared queue with this name, or null if there is none. The result is valid until
  /// the next match or lookup.
  const dist::QueueReceiver* declared(std::string_view tenant, std::string_view name);
  /// All declared queues of a tenant, except those of removed sinks.
  std::vector<const dist::QueueReceiver*> declared(std::string_view tenant);
  /// The same for a stream, and all streams of a tenant.
  const dist::QueueReceiver* stream(std::string_view tenant, std::string_view name);
  std::vector<const dist::QueueReceiver*> streams(std::string_view tenant);
  /// The filters of the queues whose dead letters reach the queue `name`, also by way of others.
  /// Valid until the next call of this object.
  std::vector<std::string_view> dead_letter_sources(std::string_view tenant, std::string_view name);

  // -- publications -------------------------------------------------------------------------------

  /// Delivers `publication` to the matching subscribers on this loop, and collects the deliveries
  /// for all other receivers. `publisher` is null for wills, for the broker's own publications, and
  /// if the session is gone.
  PublishResult publish(mqtt::PublicationView& publication, session::Session* publisher,
                        mqtt::TimeMs now_ms) {
    return publish(match_to_deliver(publication), publication, publisher, now_ms);
  }
  /// The same in two steps. The entry is valid until another topic is matched, or the round ends.
  MatchEntry& match(std::string_view tenant, std::string_view topic);
  PublishResult publish(const MatchEntry& entry, mqtt::PublicationView& publication,
                        session::Session* publisher, mqtt::TimeMs now_ms);
  /// Sends the publication to one inbox, regardless of its subscriptions. `inbox`: from
  /// InboxMatches::named().
  PublishResult put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                         mqtt::PublicationView& publication);
  /// True if this session would store the publication, which has QoS 1 or 2. `matches` are those
  /// of its topic, from the last match().
  bool would_store(const dist::InboxMatches& matches, std::string_view client_id,
                   const mqtt::PublicationView& publication) const;
  /// Delivers to `routes`, one slice of a large set of persistent subscribers (see
  /// InboxMatches::of). The deliveries appear in inserts() and take_unlogged().
  void deliver_slice(const mqtt::PublicationRef& publication,
                     std::vector<const dist::InboxRoute*> routes);
  /// Delivers a publication from another loop.
  void receive(const LoopItem& item, mqtt::TimeMs now_ms);

  // -- other nodes --------------------------------------------------------------------------------

  /// The messages for other nodes that publish() has produced. The caller sends and clears them.
  ToNodes& to_nodes() { return to_nodes_; }
  bool has_to_nodes() const { return !to_nodes_.runs().empty(); }
  /// Delivers a message from another node to this node's clients.
  void receive(wire::DeliveryItemView& item, const RemotePublisher& publisher, mqtt::TimeMs now_ms);
  /// Sets the unresponsive nodes. Members of shared groups on them are chosen last.
  void set_silent(std::vector<NodeId> nodes) { silent_nodes_ = std::move(nodes); }
  /// Sets the cluster's sinks and bridges (mqtt/connectors/sink/sink_list.h). Others get no
  /// publishes.
  void set_sinks(std::string list);
  /// True if the queue with this id belongs to a sink of type `mqtt`.
  bool is_of_rule(std::string_view tenant, std::string_view queue) const;

  // -- deliveries to store: take them after each publish

  /// The queues that get the last publication. The caller clears the list. Valid until the next
  /// match.
  std::vector<const dist::QueueReceiver*>& queues() { return queues_; }
  /// The pending inbox deliveries at QoS 1 and 2. The list also has QoS 0 deliveries that must be
  /// sent in slices because they have very many subscribers. The caller clears it.
  std::vector<InboxDelivery>& inserts() { return inserts_; }
  /// True if QoS 0 deliveries to inboxes are pending. They bypass the Raft log.
  bool has_unlogged() const { return !unlogged_.empty(); }
  std::vector<InboxDelivery> take_unlogged() { return std::exchange(unlogged_, {}); }

  /// Sets a filter for live publishes that were also stored as retained (they have a
  /// retain_number). A session gets such a publish only if `takes` returns true.
  void on_retained(std::function<bool(session::Session&, const mqtt::PublicationView&)> takes) {
    takes_retained_ = std::move(takes);
  }
  std::size_t handed_out() const { return publishes_out_.size() + wills_out_.size(); }
  /// Deduplicates a QoS 0 delivery to a persistent session, which bypasses the queue. True if the
  /// session has had this message before; otherwise records it.
  bool comes_again(const mqtt::PublicationInfo& info, const session::Session& to,
                   mqtt::TimeMs now_ms);

  // -- work for the caller

  /// Sessions with new output, to be flushed at the end of the round. An entry is null if its
  /// session has ended.
  std::vector<session::Session*>& dirty() { return dirty_; }
  /// True if some sessions have a lot of new output. Flush them now, then pass them to settle().
  bool has_pressed() const { return !pressed_.empty(); }
  std::vector<session::Session*> take_pressed();
  /// Call after the flush. Makes the publisher wait for the sessions that are still behind.
  template <class Publisher>
  void settle(Publisher& publisher, const std::vector<session::Session*>& pressed,
              mqtt::TimeMs now_ms) {
    for (session::Session* one : pressed) back_pressure_.wait(publisher, *one, now_ms);
  }
  /// Confirms a batch to the loop that sent it. Flush the sessions in `pressed` first. If any of
  /// them is still behind, the confirmation is delayed until it catches up.
  void return_credit(const Credit& credit, const std::vector<session::Session*>& pressed,
                     mqtt::TimeMs now_ms) {
    back_pressure_.wait(credit, pressed, now_ms);
  }
  /// True if batches for other loops are pending. Take them after each burst of input.
  bool has_batches() const { return batched_ != 0; }
  std::vector<std::pair<std::uint16_t, LoopBatch>> take_batches(session::Session* publisher);

  /// True if the node's table of receivers holds kMaxFilters filters or more.
  bool is_full() const { return receivers_.size() >= kMaxFilters; }
  std::size_t match_cache_bytes() const { return cache_.bytes(); }

  BackPressure& back_pressure() { return back_pressure_; }
  void mark_dirty(session::Session& session) {
    if (session.dirty) return;
    session.dirty = true;
    dirty_.push_back(&session);
  }

  struct Counters {
    std::uint64_t publications = 0;
    std::uint64_t matches_made = 0;  // topic lookups that the cache could not answer
    std::uint64_t no_subscribers = 0;
    std::uint64_t to_other_loops = 0;
    // Publications sent to at least one inbox.
    std::uint64_t to_inboxes = 0;
    // QoS 0 messages dropped because their group had no connected member, or the chosen member had
    // left.
    std::uint64_t shared_undeliverable = 0;
  };
  const Counters& counters() const { return counters_; }
  /// The drops that no session has counted. The loop empties it when it reports.
  mqtt::DropsByTenant& drops() { return drops_; }

 private:
  /// Remembers the last matched tenant's part of the match cache, its versions and its fan-out
  /// limits. Valid until a snapshot or a subscription changes.
  struct LastTenant {
    std::string tenant;
    MatchCache::Topics* topics = nullptr;
    MatchVersions versions;
    FanOut fan_out;
  };

  MatchEntry& match_to_deliver(const mqtt::PublicationView& publication) {
    if (watcher_ != nullptr) watcher_->expect(publication);
    return match(publication.tenant, publication.topic);
  }
  MatchEntry& match_cached(std::string_view tenant, std::string_view topic);
  void changed_here(std::string_view tenant, bool in_tries);
  void refresh();
  void turn_to(std::string_view tenant);
  void forget_last() {
    last_tenant_ = {};
    last_entry_ = nullptr;
  }
  void fill(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  static void fill_delayed(MatchEntry& entry, std::string_view tenant);
  void find_receivers(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  void limit_groups(MatchEntry& entry) const;
  void note_no_receiver(const mqtt::PublicationView& publication, mqtt::TimeMs now_ms);
  void merge_local(MatchEntry& entry);
  void deliver_local(const MatchEntry& entry, mqtt::PublicationView& publication,
                     const session::Session* publisher);
  /// True if the publication may arrive twice. A client that moves here from another node resends
  /// its unacknowledged publishes, and a new range leader repeats pending wills.
  bool may_come_again(const mqtt::PublicationInfo& info) const {
    return !options_.alone && info.publisher.epoch.number.value == 0 &&
           (info.qos == codec::QoS::exactly_once || inbox::may_be_will(info));
  }
  /// Chooses the table that deduplicates this publication. Wills have a separate table, because a
  /// node's death causes a flood of wills. In a shared table they would evict the publishes that
  /// clients are about to resend.
  ///
  /// The choice depends only on the QoS, which is the same for a message and its duplicate. Their
  /// time stamps may differ.
  HandedOut& memory_of(const mqtt::PublicationInfo& info) {
    return info.qos == codec::QoS::exactly_once ? publishes_out_ : wills_out_;
  }
  /// True if this publication was delivered before. Also records it, to detect later duplicates.
  /// Requires: may_come_again().
  bool was_handed_out(const mqtt::PublicationInfo& info);
  // Both return true if the session has written or queued the publication.
  bool deliver_to_no_local(mqtt::PublicationView& publication, session::Session& publisher);
  bool deliver_to(session::Session& session, const session::Delivery& delivery);
  void deliver_shared(const SharedTarget& target, const dist::InboxMatches* inboxes,
                      mqtt::PublicationView& publication, const session::Session* publisher);
  bool is_ready(const dist::SessionMember& member, std::uint64_t group) const;
  void hand_to_member(const wire::Member& member);
  void deliver_to_inboxes(const std::shared_ptr<const dist::InboxMatches>& matches,
                          mqtt::PublicationView& publication);
  bool may_receive(const dist::InboxRoute& route, const mqtt::PublicationView& publication) const;
  std::size_t list_deliveries(const std::shared_ptr<const dist::InboxMatches>& matches,
                              mqtt::PublicationView& publication);
  void batch(std::uint16_t loop, LoopItem item);
  bool is_of_removed_sink(std::string_view tenant, std::string_view queue) const;
  void no_member_for(const mqtt::PublicationView& publication, std::string_view why);

  // These report events to operators who trace a topic (traced.cc).
  void trace_match(const MatchEntry& entry, const mqtt::PublicationView& publication,
                   const session::Session* publisher);
  bool trace_barred(const mqtt::PublicationView& publication);
  void tell_tracer(const mqtt::PublicationView& publication, trace::What what,
                   std::string_view client, std::string_view reason) const;

  Options options_;
  session::Workspace& workspace_;
  NodeReceivers& receivers_;
  ReceiverTries tries_;  // a snapshot of receivers_
  std::uint64_t tries_version_ = 0;
  bool may_be_stale_ = true;
  /// A counter for each tenant; incrementing it invalidates the tenant's cached matches. It covers
  /// the changes that leave tries_ untouched, such as a second subscriber to the same filter on
  /// this loop.
  absl::flat_hash_map<std::string, std::uint64_t> loop_versions_;
  std::vector<LocalSubscription> found_;  // local subscriptions in the current match
  MatchCache cache_;
  MatchEntry uncached_;
  ReceivedTopics received_;
  LastTenant last_tenant_;
  std::string last_topic_;  // the topic whose matches last_entry_ holds
  MatchEntry* last_entry_ = nullptr;
  BackPressure back_pressure_;
  Chooser chooser_;
  session::WireForms forms_;
  FanOutLimits* fan_out_ = nullptr;
  InboxRights* inbox_rights_ = nullptr;
  DeliveryWatcher* watcher_ = nullptr;
  absl::flat_hash_map<std::uint64_t, session::Session*> sessions_;
  std::vector<session::Session*> dirty_;
  std::vector<session::Session*> pressed_;
  std::vector<LoopBatch> batches_;  // by loop
  LoopMask batched_ = 0;            // loops with something in batches_
  ToNodes to_nodes_;
  std::vector<NodeId> silent_nodes_;
  std::optional<std::string> sinks_;  // see set_sinks()
  // This loop's members of `$share` groups, by session number and hash of the group.
  absl::flat_hash_map<std::pair<std::uint64_t, std::uint64_t>, Member> members_;
  std::vector<const dist::QueueReceiver*> queues_;
  std::vector<InboxDelivery> inserts_;
  std::vector<InboxDelivery> unlogged_;
  std::function<bool(session::Session&, const mqtt::PublicationView&)> takes_retained_;
  HandedOut publishes_out_;
  HandedOut wills_out_;
  /// For each publisher of presence events, the sequence number of the last event delivered to
  /// transient subscribers.
  std::vector<std::uint64_t> presence_out_ = std::vector<std::uint64_t>(mqtt::kPresencePublishers);
  Counters counters_;
  mqtt::DropsByTenant drops_;
};

}  // namespace skald::dispatch
