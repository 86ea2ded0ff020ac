// Publishes into inboxes: a publish of QoS 1 or 2 is acknowledged when every inbox has committed
// it, or counted its drop.
//
// A part of the loop's broker. The dispatch core says which inboxes get a publication; this inserts
// it and settles the publish when all have answered, or after kInsertMs. Messages that the chosen
// members of shared groups could not take go to other members first.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "mqtt/broker/access/stored_limits.h"
#include "mqtt/broker/access/tenant_limits.h"
#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/publishing/node_deliveries.h"
#include "mqtt/broker/sessions/departures.h"
#include "mqtt/broker/sessions/inbox_calls.h"
#include "mqtt/broker/sessions/persistent_sessions.h"
#include "mqtt/dispatch/inbox_delivery.h"

namespace skald::broker {

class Connection;

/// For settle(): the liveness epoch of this node has ended, so ranges take nothing from it. The
/// client's connection closes without an ack, so that it publishes again elsewhere. The intent of a
/// will stays open.
inline constexpr codec::ReasonCode kEpochEnded = codec::ReasonCode::server_shutting_down;

class InboxPublishes {
 public:
  /// The parts that it uses; they outlive it.
  struct Parts {
    const TenantLimits& limits;
    StoredLimits& stored_limits;
    InboxCalls& inbox;
    Departures& departures;
    PersistentSessions& sessions;
    NodeDeliveries& nodes;
  };
  InboxPublishes(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// Hands a publication that waited to everyone; its acknowledgement leaves now, or when the
  /// inboxes have it. `publisher` is null for wills and for sessions that are gone.
  /// `served`: groups of which a member has it already.
  void hand_out(mqtt::PublicationView& publication, Connection* publisher, InsertWait wait,
                const std::vector<session::GroupKey>& served = {});
  /// A QoS 2 publish that was accepted on an earlier connection and may not have reached everyone:
  /// that of the workspace.
  void hand_out_again(Connection& from);
  /// The part of a publication that goes into inboxes, after Dispatch::publish.
  void insert(const mqtt::PublicationView& publication, Connection* publisher, InsertWait wait);
  /// Sends inbox deliveries that no publisher waits for: QoS 0, and messages left over by members
  /// of shared groups. Call it before dispatching the next publish; otherwise that publish's ack
  /// would wait for them.
  void insert_unawaited();
  /// Messages for members of shared groups that other nodes cannot get go to other members.
  void pass_on(const std::vector<wire::Orphan>& orphans);

  /// All receivers have it, or it was refused.
  void settle(const InsertWait& wait, codec::ReasonCode reason);
  /// The publish of the workspace. Rights are judged each time that one is to be handed out, or an
  /// id that was accepted once would open every topic.
  void refuse(Connection& from, codec::ReasonCode reason, const char* why);
  /// A full disk takes nothing that must be stored before it is handed to anyone. A publish that
  /// makes room is taken: one that clears a retained message.
  bool is_refused_by_disk(const session::Session& from) const {
    return loop_.disk_full && must_be_stored(from);
  }
  /// At once, and before anything is promised: the client may try again.
  void refuse_by_disk(Connection& from);

  void completed(InsertWait wait, const inbox::Completion& completion);
  void tick();

 private:
  void refuse(session::Session& session, const InsertWait& publish, codec::ReasonCode reason);
  bool must_be_stored(const session::Session& from) const;
  void deliver_unlogged();
  void trace_targets(const dispatch::InboxDelivery& delivery, bool logged);
  void trace_failures(const inbox::Completion& completion);
  void trace_given_up(std::uint64_t token);
  void insert_all(inbox::Client::Manner manner, std::vector<dispatch::InboxDelivery> inserts,
                  std::uint64_t token);
  void insert_one(const dispatch::InboxDelivery& insert, const inbox::Client::Manner& manner,
                  std::vector<inbox::Insert::Target> targets, std::uint64_t token);
  void wait_and_insert(const inbox::Client::Manner& manner,
                       std::vector<dispatch::InboxDelivery> inserts, InsertWait wait);
  void hold_publisher(std::uint64_t token);
  void remove_stale_route(const inbox::Insert::Target& target);
  bool redispatch(const std::vector<dispatch::InboxDelivery>& inserts,
                  const std::vector<inbox::Completion::Failure>& failures, InsertWait& wait);

  LoopState& loop_;
  const Parts parts_;
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> deadlines_;  // with the tokens of inserts
  /// Inserts for members of shared groups, which others get when their inboxes refuse; by token.
  absl::flat_hash_map<std::uint64_t, std::vector<dispatch::InboxDelivery>> shared_;
  /// Publications that wait for answers of inboxes, kept for traces only; by token.
  absl::flat_hash_map<std::uint64_t, mqtt::PublicationRef> traced_;
};

}  // namespace skald::broker
