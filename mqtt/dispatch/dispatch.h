// The dispatch core of one loop: from a publication to everyone who gets it.
//
// Matching is a plain call, through an immutable snapshot of the node's receivers
// (receivers.h). Those on this loop are handed the message at once; publications for other loops of
// the node gather in one batch a loop for the whole read burst, and those for persistent sessions
// in lists for their inbox ranges (inbox_delivery.h).
//
// Owned by the loop actor; single threaded; pure: its shell flushes sockets and sends
// batches.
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
#include "mqtt/dispatch/back_pressure.h"
#include "mqtt/dispatch/fan_out.h"
#include "mqtt/dispatch/handed_out.h"
#include "mqtt/dispatch/inbox_delivery.h"
#include "mqtt/dispatch/inbox_rights.h"
#include "mqtt/dispatch/match_cache.h"
#include "mqtt/dispatch/receivers.h"
#include "mqtt/dist/route_snapshot.h"
#include "mqtt/inbox/types.h"
#include "mqtt/publication.h"
#include "mqtt/session/session.h"
#include "mqtt/share/chooser.h"
#include "mqtt/trace/event.h"
#include "mqtt/wire/delivery_channel.h"

namespace skald::dispatch {

/// Why a client does not get what it has published itself, for traces.
inline constexpr const char* kNoLocal = "its own message, and its subscription has No Local";

/// One publication for another loop of this node.
struct LoopItem {
  mqtt::PublicationRef publication;
  wire::Member member{};
  RemotePublisher remote{};  // of a publication of another node
};

/// Messages of one read burst for one other loop.
struct LoopBatch {
  Credit credit;  // to be given back
  std::vector<LoopItem> items;
};

/// One publication for the clients of another node.
struct NodeDelivery {
  LivenessEpoch to;
  std::size_t begin = 0;  // its bytes (wire/delivery_item.h), in ToNodes::bytes
  std::size_t end = 0;
};
struct ToNodes {
  std::string bytes;
  std::vector<NodeDelivery> deliveries;

  std::string_view items(const NodeDelivery& first, const NodeDelivery& last) const {
    return std::string_view(bytes).substr(first.begin, last.end - first.begin);
  }
};

/// What became of a publication.
struct PublishResult {
  bool matched = false;  // somebody has a matching subscription
  /// Inboxes or queues are to get it: see inserts() and queues(). Its ack waits until they have it.
  bool pending = false;
  /// Other nodes are to get it, at QoS 1 or 2: it is among to_nodes().
  bool awaits_nodes = false;
  /// Queues are its only receivers. They may have ended while their routes are still there.
  bool only_queues = false;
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
    bool alone = true;                         // no other node publishes to the clients of this one
    std::size_t flush_from_bytes = 64 * 1024;  // a burst's output to one session is flushed at this
    BackPressure::Options back_pressure;
    std::size_t fleet_above = FleetOptions().above;
  };

  /// `receivers` of its node, and `workspace`, outlive it.
  Dispatch(const Options& options, session::Workspace& workspace, NodeReceivers& receivers);

  /// From now on publications are matched against the node's receivers as they are now, or newer.
  /// To be called at the start of a burst.
  void new_burst() { may_be_stale_ = true; }

  /// The same at once. Also to be called with each tick, so that an idle loop keeps no old routes.
  void refresh();

  /// The limits of tenants from now on; null: nobody has any.
  void limit_fan_out(FanOutLimits* limits);
  /// The rights of persistent sessions have changed; null: all may receive everything.
  void judge_inboxes(InboxRights* rights);

  // -- sessions of this loop ----------------------------------------------------------------------

  /// The session is connected. `number`: its name on
  /// this loop (Session::number); 0: that of its publisher.
  void add(session::Session& session, std::uint64_t number = 0);
  /// The session is over. The caller has unsubscribed it.
  void remove(session::Session& session);
  session::Session* find(std::uint64_t number) const;

  /// A filter without $share, of a session that is not persistent: those have routes of their own.
  /// It counts on all loops of this node at once. True when it is the loop's first: other nodes
  /// must be told.
  bool subscribe(session::Session& session, std::string_view filter,
                 const session::Session::Subscription& subscription, bool replace);
  /// True when it was the loop's last.
  bool unsubscribe(session::Session& session, std::string_view filter);

  /// How a member of a `$share` group takes messages of QoS 0.
  struct Member {
    session::Session* session = nullptr;
    session::Session::Subscription subscription;
    std::string group;  // its name
  };
  /// `group`: share::hash_of. The member is to be removed before its session.
  void add_member(std::uint64_t group, const Member& member) {
    members_[{member.session->number, group}] = member;
  }
  void remove_member(std::uint64_t group, const session::Session& session) {
    members_.erase({session.number, group});
  }

  /// The routes of exactly this filter; null: none. Valid until the next match.
  const dist::RouteSet* routes_of(std::string_view tenant, std::string_view filter);
  /// The declared queue of this name; null: none. Valid until the next match.
  const dist::QueueReceiver* declared(std::string_view tenant, std::string_view name);

  // -- publications -------------------------------------------------------------------------------

  /// Hands `publication` to everyone. `publisher` is null for wills and for publications of the
  /// broker itself.
  PublishResult publish(mqtt::PublicationView& publication, session::Session* publisher,
                        mqtt::TimeMs now_ms);
  /// Into one queue, whatever its client has subscribed to. `inbox`: InboxMatches::named().
  PublishResult put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                         mqtt::PublicationView& publication);
  /// To one slice of a fleet (see InboxMatches::of), by way of inserts() and take_unlogged().
  void deliver_slice(const mqtt::PublicationRef& publication,
                     std::vector<const dist::InboxRoute*> routes);
  /// Whether persistent sessions or groups are among its receivers.
  bool reaches_inboxes(std::string_view tenant, std::string_view topic);
  /// The queues that publish() would give it to. Valid until the next match.
  std::vector<const dist::QueueReceiver*> queues_for(const mqtt::PublicationView& publication);
  bool reaches_fleet(std::string_view tenant, std::string_view topic);
  /// From another loop.
  void receive(const LoopItem& item, mqtt::TimeMs now_ms);

  // -- other nodes --------------------------------------------------------------------------------

  /// Messages of publish() for other nodes, in order.
  bool has_to_nodes() const { return !to_nodes_.deliveries.empty(); }
  /// Into `taken`, whose memory is used for the next ones.
  void take_to_nodes(ToNodes& taken);
  /// A message of another node for clients of this one.
  void receive(wire::DeliveryItemView& item, const RemotePublisher& publisher, mqtt::TimeMs now_ms);
  /// Nodes that say nothing: members of shared groups there come last.
  void set_silent(std::vector<NodeId> nodes) { silent_nodes_ = std::move(nodes); }

  // -- what is stored: to be taken after each publish ---------------------------------------------

  /// The queues that get the last publication; to be cleared. Valid until the next match.
  std::vector<const dist::QueueReceiver*>& queues() { return queues_; }
  /// QoS 1 and 2, and any QoS for a fleet; to be cleared.
  std::vector<InboxDelivery>& inserts() { return inserts_; }
  /// QoS 0.
  bool has_unlogged() const { return !unlogged_.empty(); }
  std::vector<InboxDelivery> take_unlogged() { return std::exchange(unlogged_, {}); }

  /// `takes` is asked before a session gets a publish with a retain_number.
  void on_retained(std::function<bool(session::Session&, const mqtt::PublicationView&)> takes) {
    takes_retained_ = std::move(takes);
  }
  std::size_t handed_out() const { return publishes_out_.size() + wills_out_.size(); }
  /// For a delivery at QoS 0 to a persistent session, which no queue deduplicates: whether the
  /// session has got it before. It is remembered from now on.
  bool comes_again(const mqtt::PublicationInfo& info, const session::Session& to,
                   mqtt::TimeMs now_ms);

  // -- what the shell must do ---------------------------------------------------------------------

  /// Sessions whose output grew since they were last taken; null: gone since. Flush them at the end
  /// of the round.
  std::vector<session::Session*>& dirty() { return dirty_; }
  /// Sessions that got much: flush them now, then settle() the publisher against them.
  bool has_pressed() const { return !pressed_.empty(); }
  std::vector<session::Session*> take_pressed();
  /// After the flush: the publisher waits for those that are still behind.
  template <class Publisher>
  void settle(Publisher& publisher, const std::vector<session::Session*>& pressed,
              mqtt::TimeMs now_ms) {
    for (session::Session* one : pressed) {
      if (still_behind(*one)) back_pressure_.wait(publisher, *one, now_ms);
    }
  }
  /// After the flush: the credit of a batch goes back, now or when those still behind have caught
  /// up.
  void return_credit(const Credit& credit, const std::vector<session::Session*>& pressed,
                     mqtt::TimeMs now_ms);
  /// The end of a burst: the batches for other loops, by loop.
  bool has_batches() const { return batched_ != 0; }
  std::vector<std::pair<std::uint16_t, LoopBatch>> take_batches(session::Session* publisher);

  /// No further filters: kMaxFilters are there.
  bool is_full() const { return tries_.size() >= kMaxFilters; }
  std::size_t match_cache_bytes() const { return cache_.bytes(); }

  BackPressure& back_pressure() { return back_pressure_; }
  void mark_dirty(session::Session& session) {
    if (session.dirty) return;
    session.dirty = true;
    dirty_.push_back(&session);
  }

  struct Counters {
    std::uint64_t publications = 0;
    std::uint64_t matches_made = 0;  // cache misses and entries gone stale
    std::uint64_t no_subscribers = 0;
    std::uint64_t to_other_loops = 0;
    std::uint64_t to_inboxes = 0;            // publications
    std::uint64_t shared_undeliverable = 0;  // of QoS 0, for a group without a connected member
  };
  const Counters& counters() const { return counters_; }

 private:
  /// The tenant of the last match: where its topics are and which versions hold, for as long as no
  /// snapshot and no subscription changes.
  struct LastTenant {
    std::string tenant;
    MatchCache::Topics* topics = nullptr;
    MatchVersions versions;
    FanOut fan_out;
  };

  /// A session that ended during the flush holds nobody up.
  static bool still_behind(const session::Session& session) {
    return session.state() == session::Session::State::connected && session.behind();
  }
  MatchEntry& match(std::string_view tenant, std::string_view topic);
  MatchEntry& match_cached(std::string_view tenant, std::string_view topic);
  void changed_here(std::string_view tenant, bool in_tries);
  void turn_to(std::string_view tenant);
  void forget_last() {
    last_tenant_ = {};
    last_entry_ = nullptr;
  }
  void fill(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  void find_receivers(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  void limit_groups(MatchEntry& entry) const;
  void merge_local(MatchEntry& entry);
  void deliver_local(const MatchEntry& entry, mqtt::PublicationView& publication,
                     const session::Session* publisher);
  /// A client that has come from another node publishes again what was not acknowledged there,
  /// and the next leader of a range repeats wills.
  bool may_come_again(const mqtt::PublicationInfo& info) const {
    return !options_.alone && info.publisher.epoch.number.value == 0 &&
           (info.qos == codec::QoS::exactly_once || inbox::may_be_will(info));
  }
  /// Apart, because the death of a node brings many wills just when publishes come again. By QoS,
  /// which both copies share; their stamps may differ.
  HandedOut& memory_of(const mqtt::PublicationInfo& info) {
    return info.qos == codec::QoS::exactly_once ? publishes_out_ : wills_out_;
  }
  /// Also remembers it. Requires: may_come_again().
  bool was_handed_out(const mqtt::PublicationInfo& info);
  void deliver_to_no_local(mqtt::PublicationView& publication, session::Session& publisher);
  void deliver_to(session::Session& session, const session::Delivery& delivery);
  void deliver_shared(const SharedTarget& target, mqtt::PublicationView& publication,
                      const session::Session* publisher);
  bool is_ready(const dist::SessionMember& member, std::uint64_t group) const;
  void hand_to_member(const wire::Member& member);
  void deliver_to_inboxes(const std::shared_ptr<const dist::InboxMatches>& matches,
                          mqtt::PublicationView& publication);
  std::size_t list_deliveries(const std::shared_ptr<const dist::InboxMatches>& matches,
                              mqtt::PublicationView& publication);
  void batch(std::uint16_t loop, LoopItem item);
  void hand_to_nodes(const std::vector<LivenessEpoch>& nodes,
                     const mqtt::PublicationView& publication, const session::Session* publisher);
  void no_member_for(const mqtt::PublicationView& publication, std::string_view why);

  // For those who follow a topic live: traced.cc.
  void trace_match(const MatchEntry& entry, const mqtt::PublicationView& publication,
                   const session::Session* publisher);
  bool trace_barred(const mqtt::PublicationView& publication);
  void tell_tracer(const mqtt::PublicationView& publication, trace::What what,
                   std::string_view client, std::string_view reason) const;

  Options options_;
  session::Workspace& workspace_;
  NodeReceivers& receivers_;
  ReceiverTries tries_;  // a snapshot of them
  std::uint64_t tries_version_ = 0;
  bool may_be_stale_ = true;
  /// By tenant: changes to filters that this loop had already, which are no change of the tries.
  absl::flat_hash_map<std::string, std::uint64_t> loop_versions_;
  std::vector<LocalSubscription> found_;  // of the match at hand
  MatchCache cache_;
  MatchEntry uncached_;
  LastTenant last_tenant_;
  std::string last_topic_;  // of last_entry_, of last_tenant_
  MatchEntry* last_entry_ = nullptr;
  BackPressure back_pressure_;
  share::Chooser chooser_;
  session::WireForms forms_;
  FanOutLimits* fan_out_ = nullptr;
  InboxRights* inbox_rights_ = nullptr;
  absl::flat_hash_map<std::uint64_t, session::Session*> sessions_;
  std::vector<session::Session*> dirty_;
  std::vector<session::Session*> pressed_;
  std::vector<LoopBatch> batches_;  // by loop
  LoopMask batched_ = 0;            // loops with something in batches_
  ToNodes to_nodes_;
  std::vector<NodeId> silent_nodes_;
  absl::flat_hash_map<std::pair<std::uint64_t, std::uint64_t>, Member> members_;  // session, group
  std::vector<const dist::QueueReceiver*> queues_;
  std::vector<InboxDelivery> inserts_;
  std::vector<InboxDelivery> unlogged_;
  std::function<bool(session::Session&, const mqtt::PublicationView&)> takes_retained_;
  HandedOut publishes_out_;
  HandedOut wills_out_;
  /// The last sequence of each, for transient subscribers.
  std::vector<std::uint64_t> presence_out_ = std::vector<std::uint64_t>(mqtt::kPresencePublishers);
  Counters counters_;
};

}  // namespace skald::dispatch
