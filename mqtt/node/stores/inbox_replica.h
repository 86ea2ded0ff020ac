// The duties of an inbox range's leader, apart from applying commands. It triggers expiries and
// wills when they are due, carries out the side effects of commands, and answers queries about
// sessions.
//
// The inbox service has one InboxReplica per local replica. They all write their outgoing messages
// to the service's `Out` object.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/host/replica.h"
#include "kv/range/load.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/node/stores/backlog_review.h"
#include "mqtt/node/stores/backup_pause.h"
#include "mqtt/node/stores/expiry_search.h"
#include "mqtt/node/stores/member_review.h"
#include "mqtt/node/stores/owner_review.h"
#include "mqtt/node/stores/service.h"
#include "mqtt/node/stores/stored_usage.h"
#include "mqtt/node/stores/waiting_wills.h"
#include "mqtt/state/inbox/machine.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/queue/block.h"

namespace skald::stores {

/// Requires: `range` belongs to the inbox store, and its state machine exists.
inline inbox::StateMachine& inbox_of(range::Range& range) {
  return static_cast<inbox::Machine&>(range.machine()).machine();
}

class InboxReplica final : public host::Replica {
 public:
  /// Outgoing messages produced by applying commands. All replicas of a store share one instance.
  struct Out {
    std::vector<broker::InboxBatch> batches;       // for this node's connections; indexed by loop
    std::map<NodeId, inbox::PeerBatch> elsewhere;  // for connections of other nodes
    std::vector<std::pair<RangeId, inbox::RemoveRoutes>> removals;  // for the route keeper
    std::set<std::string> grown;   // prefixes of the partitions of streams that have got messages
    std::uint64_t operations = 0;  // see Service::operations()

    /// Tells all loops that a range has been split or has changed its members.
    void tell(const range::Descriptor& range) {
      for (broker::InboxBatch& batch : batches) batch.ranges.push_back(range);
    }
    /// Finds the outgoing batch that leads to the connection `owner`, and calls `put` with it.
    /// `epoch` is this node's current liveness epoch. Does nothing if the connection belongs to an
    /// earlier epoch of this node.
    template <class Put>
    void address(const inbox::Owner& owner, LivenessEpoch epoch, Put put) {
      if (owner.epoch == epoch) {
        put(batches[owner.session & 0xFF]);  // the low byte is the session's loop
      } else if (owner.epoch.node != epoch.node) {
        put(elsewhere[owner.epoch.node]);
      }
    }
  };

  InboxReplica(std::shared_ptr<range::Range> range, Service& service, Out& out)
      : Replica(std::move(range)), service_(service), out_(out), usage_(service) {}

  /// Reports intents that have been carried out, so that the range can remove them from its outbox.
  /// With `is_postponed`, they are wills that must be tried again.
  void intents_done(const std::vector<std::uint64_t>& intents, bool is_postponed);
  const WaitingWills& waiting_wills() const { return wills_; }
  /// Answers a search For::owners. Requires: this replica is the leader.
  inbox::SearchAnswer find_owners(const inbox::SearchQuestion& question);
  /// Reports presence events that have been published. Removing them from the outbox is not urgent,
  /// so it waits for the next tick.
  void events_done(const std::vector<std::uint64_t>& events);
  /// Call this when messages to `node` may have been lost.
  void lost(NodeId node) { lost_.insert(node); }
  /// Returns a reader for the messages stored in the range's queues.
  queue::BlockReader blocks();
  /// Sends a consumer the messages that its queue has assigned to it, if the consumer still exists.
  void tell(const queue::Claimed& claimed, queue::BlockReader& blocks);
  /// Forwards a QoS 0 message to the session's connection, bypassing the Raft log. The replica need
  /// not lead: while the leadership moves, the former leader and the next know the connection, too.
  /// Requires: has_machine().
  void pass_on(const inbox::Unlogged& item);
  /// See BackupPause. Requires: this replica is the leader.
  std::uint64_t pause_for_backup() {
    return pause_.mark(range().raft().term(), service_.node().now_us());
  }
  void end_pause() { pause_.end(); }
  tenant::Amount cost() const { return usage_.cost(); }
  /// Call it once a second, because an idle range gets no ticks, while time and other ranges change
  /// what its backlogs may hold, and who owns them. Requires: has_machine().
  std::vector<problem::Symptom> look_around();
  range::LoadReport load() {
    return load_.report(range().descriptor().boundary, service_.node().now_us());
  }

 private:
  void applied() override;
  void tick() override;
  bool is_busy() override;
  std::optional<std::uint64_t> next_due_ms() override;
  void requested(std::string_view command) override;
  void proposed(const range::Reply& reply) override;
  void effect(std::string_view ticket) override;
  std::string_view bulk_prefix(std::string_view key) const override;
  void uncompress(std::string_view key, std::string& value) const override;
  void gone() override {
    usage_.take_back();
    backlogs_.take_back();
  }

  inbox::Deliver::Leader last_led();
  std::uint64_t next_sweep_us();
  void propose_some(bool due, bool with_events = false);
  void add_trim(inbox::Command& command);
  bool must_limit_expiries();
  void repeat();
  void repeat_evictions(bool to_all);
  void repeat_claims(bool to_all);
  void repeat_transfers();
  void wake_delayed();
  void review_backlogs();
  void review_owners();
  auth::DirectoryRef users();
  void pass_will(inbox::PublishWill will, const auth::Directory* users);
  void remove_routes(inbox::RemoveRoutes remove);

  Service& service_;
  Out& out_;
  StoredUsage usage_;
  BackupPause pause_;
  ExpirySearch expiry_search_;
  MemberReview members_;
  BacklogReview backlogs_{service_.node().budgets()};
  WaitingWills wills_;
  std::shared_ptr<OwnerReview> owners_;  // null unless it leads the first range
  range::LoadMeter load_{Random(id().value)};
  bool proposing_ = false;
  std::vector<inbox::Operation> found_;  // by the reviews, for the next proposals
  bool leads_ = false;                   // whether this replica led at the last repeat()
  raft::Term led_term_ = 0;              // in which it led at the last applied(); 0: it did not
  raft::Term last_led_term_ = 0;         // the latest in which it is known to have led
  std::set<NodeId> lost_;                // nodes whose sessions may have missed deliveries
  std::uint64_t evicted_us_ = 0;         // when evictions and transfers were last repeated
  /// Ids of finished intents. Those in `done_` have yet to be reported to the range in an
  /// OutboxDone. Those in `done_proposed_` are in the command that is in flight.
  std::vector<std::uint64_t> done_, done_proposed_;
  // Ids of published presence events, in order. They are kept until the OutboxDone that names them
  // is committed.
  std::deque<std::uint64_t> events_done_;
  // How many of the first events_done_ are in the command in flight.
  std::size_t events_proposed_ = 0;
};

// The following functions handle requests for a session. `range` is the session's range if this
// node leads it, and null otherwise.

broker::SessionStateFound find_state(const broker::SessionStateWanted& wanted, range::Range* range);
broker::MessagesFetched fetch_messages(const broker::FetchMessages& wanted, range::Range* range,
                                       host::Store& store);

}  // namespace skald::stores
