// The dispatch core of one loop: from a publication to everyone who gets it.
//
// Matching is a plain call, one walk through an immutable snapshot of the node's receivers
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
  std::uint64_t member = 0;    // session of a shared group's member; 0: all subscribers there
  session::GroupKeyRef group;  // with `member`
  std::uint32_t redispatches = 0;
  codec::QoS member_qos = codec::QoS::at_most_once;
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
  // the same, if it is for a member of a shared group
  std::unique_ptr<wire::DeliveryItem> member{};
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
  /// Inboxes are to get it: it is the last of inserts(). Its ack waits until they have it.
  bool pending = false;
  /// Other nodes are to get it, at QoS 1 or 2: it is among to_nodes().
  bool awaits_nodes = false;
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
  };

  /// `receivers` of its node, and `workspace`, outlive it.
  Dispatch(const Options& options, session::Workspace& workspace, NodeReceivers& receivers);

  /// From now on publications are matched against the node's receivers as they are now, or newer.
  /// To be called at the start of a burst.
  void new_burst() { may_be_stale_ = true; }

  /// The limits of tenants from now on; null: nobody has any.
  void limit_fan_out(FanOutLimits* limits);
  /// The rights of persistent sessions have changed; null: all may receive everything.
  void judge_inboxes(InboxRights* rights);

  // -- sessions of this loop ----------------------------------------------------------------------

  /// The session is connected: it may receive as a member of shared groups. `number`: its name on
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

  // -- publications -------------------------------------------------------------------------------

  /// Hands `publication` to everyone. `publisher` is null for wills and for publications of the
  /// broker itself. `served`: groups that have had it, for a publication that comes again.
  PublishResult publish(mqtt::PublicationView& publication, session::Session* publisher,
                        mqtt::TimeMs now_ms, std::span<const session::GroupKey> served = {});
  /// Into one queue, whatever its client has subscribed to. `inbox`: InboxMatches::named().
  PublishResult put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                         mqtt::PublicationView& publication);
  /// Whether persistent sessions are among its receivers.
  bool reaches_inboxes(std::string_view tenant, std::string_view topic);
  /// Calls visit(const session::GroupKey&, client id) for each persistent member of its groups.
  template <class F>
  void for_each_group_inbox(std::string_view tenant, std::string_view topic, F&& visit) {
    for (const SharedTarget& target : match(tenant, topic).groups) {
      for (const auto& entry : target.group->members) {
        const auto* member = std::get_if<dist::InboxMember>(&entry->member);
        if (member != nullptr) visit(*target.key, std::string_view(member->inbox.inbox));
      }
    }
  }
  /// From another loop.
  void receive(const LoopItem& item, mqtt::TimeMs now_ms);
  /// A message that a group member could not finish goes to another one; not matched: there is
  /// none. Nobody waits for it any more.
  PublishResult redispatch(const session::SharedMessage& message, mqtt::TimeMs now_ms) {
    return redispatch(message, {}, now_ms);
  }
  /// The same for a member whose inbox has refused an insert (no_inbox, full): with `pending`, who
  /// waited for that one now waits for the new one. `standing`: that of the member from now on, for
  /// this message. It decides which members come before another try of this one.
  PublishResult redispatch(const mqtt::PublicationRef& publication, const SharedInbox& refused,
                           share::Standing standing, mqtt::TimeMs now_ms);
  /// The node closes all its clients: none of them is chosen as a member any more.
  void stop() { stopping_ = true; }

  // -- other nodes --------------------------------------------------------------------------------

  /// Messages of publish() and redispatch() for other nodes, in order.
  bool has_to_nodes() const { return !to_nodes_.deliveries.empty(); }
  /// Some of them are for members of shared groups.
  bool has_to_members() const {
    return std::ranges::any_of(to_nodes_.deliveries,
                               [](const NodeDelivery& one) { return one.member != nullptr; });
  }
  /// Into `taken`, whose memory is used for the next ones.
  void take_to_nodes(ToNodes& taken);
  /// A message of another node for clients of this one. `group`: of an item for one member, which
  /// holds it until it has finished the publication.
  void receive(wire::DeliveryItemView& item, const RemotePublisher& publisher,
               session::GroupKeyRef group, mqtt::TimeMs now_ms);
  /// Nodes that say nothing: members of shared groups there come after all that are connected.
  void set_silent(std::vector<NodeId> nodes) {
    silent_nodes_ = std::move(nodes);
    refusing_.clear();
  }
  /// The delivery channel to this liveness epoch takes nothing. Until the next set_silent(),
  /// members of shared groups there are passed over: their routes may stay for a while after the
  /// epoch.
  void refused_by(LivenessEpoch epoch) { refusing_.push_back(epoch); }

  // -- what persistent sessions get: to be taken after publish, receive, redispatch ---------------

  /// QoS 1 and 2, in order.
  std::vector<InboxDelivery>& inserts() { return inserts_; }
  std::vector<InboxDelivery> take_inserts() { return std::exchange(inserts_, {}); }
  /// QoS 0.
  bool has_unlogged() const { return !unlogged_.empty(); }
  std::vector<InboxDelivery> take_unlogged() { return std::exchange(unlogged_, {}); }

  /// `takes` is asked before a session gets a publish with a retain_number.
  void on_retained(std::function<bool(session::Session&, const mqtt::PublicationView&)> takes) {
    takes_retained_ = std::move(takes);
  }
  /// `keep` is offered each message that redispatch() finds no member for, or that would go on
  /// searching for one. True: the routes may be stale, and it will be tried again.
  void on_unplaced(std::function<bool(const session::SharedMessage&)> keep) {
    keep_unplaced_ = std::move(keep);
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
    std::uint64_t to_inboxes = 0;  // publications, and of those to shared groups one a member
    std::uint64_t redispatched = 0;
    std::uint64_t shared_undeliverable = 0;  // a group whose members were all gone or full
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
  void refresh();
  void changed_here(std::string_view tenant, bool in_tries);
  void turn_to(std::string_view tenant);
  void forget_last() {
    last_tenant_ = {};
    last_entry_ = nullptr;
  }
  void fill(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  void find_receivers(MatchEntry& entry, std::string_view tenant, std::string_view topic);
  bool may_receive(std::string_view tenant, std::string_view topic, std::string_view client_id,
                   std::string_view user);
  void bar_members(SharedTarget& target, std::string_view tenant, std::string_view topic);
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
  void deliver_to_no_local(mqtt::PublicationView& publication, session::Session& publisher);
  bool deliver_to(session::Session& session, const session::Delivery& delivery);
  /// The members that are not to get a shared message again.
  struct Excluded {
    std::uint64_t session = 0;  // of this node
    Tried tried{};
  };
  bool was_searched(const dist::GroupMember& member, std::uint64_t turn) const;
  void pass_on(const LoopItem& item, mqtt::TimeMs now_ms);
  bool deliver_shared(const SharedTarget& target, mqtt::PublicationView& publication,
                      std::uint32_t redispatches, const Excluded& excluded);
  bool hand_to_member(session::Session& member, const session::GroupKeyRef& group, codec::QoS qos,
                      std::uint32_t redispatches, bool on_its_way);
  bool deliver_to_member(const dist::SessionMember& member, const SharedTarget& target,
                         mqtt::PublicationView& publication, std::uint32_t redispatches);
  share::Standing standing(const dist::GroupMember& member, codec::QoS qos,
                           const SharedTarget& target, const std::vector<std::uint64_t>& refused,
                           const Tried& tried) const;
  PublishResult redispatch(const session::SharedMessage& message, const Excluded& excluded,
                           mqtt::TimeMs now_ms);
  void begin_inboxes();
  InboxDelivery& delivery_of(mqtt::PublicationView& publication, bool logged);
  void deliver_to_inboxes(const std::shared_ptr<const dist::InboxMatches>& matches,
                          mqtt::PublicationView& publication);
  void deliver_to_member_inbox(const topic::Ref<const dist::GroupMemberEntry>& member,
                               const SharedTarget& target, mqtt::PublicationView& publication,
                               std::uint32_t redispatches, const Tried& tried);
  void batch(std::uint16_t loop, LoopItem item);
  void hand_to_nodes(const std::vector<LivenessEpoch>& nodes,
                     const mqtt::PublicationView& publication, const session::Session* publisher);
  void no_member_for(const mqtt::PublicationView& publication, const session::GroupKey& group);

  // For those who follow a topic live: traced.cc.
  void trace_match(const MatchEntry& entry, const mqtt::PublicationView& publication,
                   const session::Session* publisher);
  bool trace_barred(const MatchEntry& entry, const mqtt::PublicationView& publication);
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
  std::size_t judged_ = 0;                // inboxes, of the match at hand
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
  std::vector<LivenessEpoch> refusing_;
  bool stopping_ = false;
  std::vector<InboxDelivery> inserts_;
  std::vector<InboxDelivery> unlogged_;
  std::size_t inserts_before_ = 0;  // how many there were before the publication at hand
  std::size_t unlogged_before_ = 0;
  std::function<bool(session::Session&, const mqtt::PublicationView&)> takes_retained_;
  HandedOut publishes_out_;
  HandedOut wills_out_;
  std::function<bool(const session::SharedMessage&)> keep_unplaced_;
  Counters counters_;
};

}  // namespace skald::dispatch
