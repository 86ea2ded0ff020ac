// The replicated state of an inbox range: sessions, their subscriptions and queues, and the
// commands on them (design.md section 5).
//
// Every session has a record, even one that ends with its connection (for the exception, see
// in_memory_sessions.h). So **the range knows which connection has each client id**, and a will
// survives the death of its node. Only sessions with an expiry keep their subscriptions, queue and
// unfinished QoS 2 publishes here. Other sessions keep these in the memory of their node.
//
// The state machine gives a session a new *incarnation* number at each attach. Operations that
// carry an older incarnation are refused, which fences off earlier connections. A session's *birth*
// is its first incarnation. A route from before the birth belongs to an earlier session of the same
// name.
#pragma once

#include <absl/container/inlined_vector.h>

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/inbox/deletion.h"
#include "mqtt/state/inbox/end_reason.h"
#include "mqtt/state/inbox/name.h"
#include "mqtt/state/inbox/presence.h"
#include "mqtt/state/inbox/receipt.h"
#include "mqtt/state/queue/types.h"
#include "mqtt/state/stream/types.h"

namespace skald::inbox {

/// A number that the state machine assigns to each attach and subscription. It always increases
/// within a range and the ranges split from it. Its value is `stamp_us << 12 | n`, where n counts
/// within one command. Intent ids come from the same counter.
using Incarnation = std::uint64_t;
inline constexpr unsigned kIncarnationBits = 12;

/// Guesses whether the publication is a will, because the stored formats have no spare flag for
/// that. In a will, the upper bits of the sequence number hold the same time as stamp_ms. The first
/// publishes of a connection can be false positives.
constexpr bool may_be_will(const mqtt::PublicationInfo& info) {
  return info.stamp_ms != 0 && (info.sequence >> kIncarnationBits) / 1000 == info.stamp_ms;
}

/// Limit on Attach, Detach and Subscribe operations in one command. Each takes up to three of the
/// command's 2^kIncarnationBits unique numbers. When these run out, an operation is answered
/// `invalid` and changes nothing.
inline constexpr std::size_t kMaxLifecycleOperations = 1000;
/// The sequence number of a message in a session's queue. It starts above Inbox::floor, and is
/// never reused within the session. Packet ids are derived from it.
using Seq = std::uint64_t;

struct Will {
  /// The publisher, sequence and time stamp are filled in when the will is published. Until then,
  /// expiry_ms holds a duration instead of a deadline, and stamp_ms holds PublishWill::due_ms once
  /// the connection has ended.
  mqtt::PublicationRef publication;
  std::uint32_t delay_s = 0;

  void fields(auto& f) { f(delay_s, publication); }
};

struct Quota {
  std::uint32_t max_messages = 1000;  // Retained messages sent for a new subscription do not count.
  std::uint64_t max_bytes = 16U << 20;
  std::uint32_t max_subscriptions = 10'000;

  auto operator<=>(const Quota&) const = default;
  void fields(auto& f) {
    f(max_messages, max_bytes, max_subscriptions);
    f.constant(0);
  }
};

// -- operations -----------------------------------------------------------------------------------

inline constexpr std::uint32_t kNeverExpires = 0xFFFFFFFF;  // [MQTT-3.1.2.11.2]
/// The expiry of an MQTT 3 session, unless an operator has set one. Nobody has asked for it, so it
/// spares a session that has messages (backlogs.cc).
inline constexpr std::uint32_t kUsualExpiryS = 60 * 86'400;
inline constexpr std::uint64_t kNoMount = 2;

/// Gives the session to a connection. On success, any previous connection is fenced and told to
/// close. The session is persistent if it is resumed or `expiry_s` is not 0. A session resumed with
/// expiry 0 stays persistent until its connection ends.
struct Attach {
  Name name;
  Owner owner;
  std::string user;               // the client's user; empty: anonymous
  bool take_from_others = false;  // an operator ends the session, whoever owns it
  bool clean_start = false;
  std::uint32_t expiry_s = 0;
  std::optional<Will> will;
  Quota quota;
  bool may_begin = true;  // false: the tenant has no room for one more persistent session
  // False: the tenant is at its connection limit, so only a takeover is allowed.
  bool may_connect = true;
  /// If set, a connected session is not taken by force. The Attach returns Result::occupied, the
  /// old connection is told to close, and the caller retries afterwards. This lets the old
  /// connection report how it ended.
  bool yields = false;
  // Allows replacing another user's session if it has this incarnation. Set when that user no
  // longer exists, or if `auth.foreign_session` is "replace".
  Incarnation take_from = 0;
  /// The Attach is refused (Result::late) if the session's incarnation is greater than this. That
  /// keeps a delayed Attach from ending a session that the client has since resumed elsewhere. 0
  /// disables the check.
  Incarnation not_after = 0;
  std::optional<Presence> presence{};
  /// An odd digest of the client's mount point, or kNoMount; 0 if the caller does not tell. A
  /// session resumes only with the one that it began with. Otherwise it counts as another user's.
  std::uint64_t mount = 0;
  bool asks_for_expiry = false;  ///< the client or an operator has chosen `expiry_s`
  /// Asks for a Mark that covers this many messages. 0: none, as below level 5.
  std::uint32_t reach = 0;
  std::uint64_t generation = 0;  ///< auth::Generation; a session of another one is foreign
  Incarnation adopts = 0;        ///< but the caller has found this session to be its own

  void fields(auto& f) {
    f(name, owner, user, take_from_others, clean_start, expiry_s, will, quota, may_begin, take_from,
      may_connect, yields, not_after, presence);
    if (f.since(4)) f(mount);
    if (f.since(5)) f(asks_for_expiry, reach, generation, adopts);
  }
};

/// The connection is over. With expiry 0 the session ends too. If the node has sent the client away
/// (EndReason::server_shutting_down) without Why::drain, a Settled follows once the will is out.
/// From level 4 on, a second Detach can replace the Why::drain of the first.
struct Detach {
  enum class Why : std::uint8_t {
    clean,   // DISCONNECT 0x00: no will
    broken,  // the will is published after its delay, or when the session ends if that is sooner
    // The node has sent the client away. Like `broken`, but the will waits at least kDrainGraceS,
    // and is cancelled if the client reconnects.
    drain,
  };
  friend constexpr Why highest(Why) { return Why::drain; }

  Name name;
  Incarnation incarnation = 0;
  Why why = Why::broken;
  std::optional<std::uint32_t> expiry_s;  // the new Session Expiry Interval, if DISCONNECT had one
  // The highest Seq that was sent to the client. Later messages need no DUP flag.
  Seq sent_up_to = 0;
  EndReason reason = EndReason::unknown;
  std::string details{};  // for the presence event
  /// The time of the close by the loop's clock, for PublishWill::due_ms. 0: the command's stamp.
  mqtt::TimeMs closed_ms = 0;

  void fields(auto& f) {
    f(name, incarnation, why, expiry_s, sent_up_to, reason, details);
    if (f.since(4)) f(closed_ms);
  }
};

/// Stores a subscription. The caller adds the route after this has committed, using the incarnation
/// from the result.
///
/// Only the session's current connection may subscribe. A new connection reads the subscriptions
/// only once, so it would miss any that an old connection added later. A new connection waits for
/// the old one's pending SUBSCRIBEs, unless it takes the session by force (arrival.h).
struct Subscribe {
  Name name;
  Incarnation incarnation = 0;
  std::string filter;  // the full filter, including any $share/<group>/ prefix
  codec::SubscriptionOptions options;
  std::uint32_t id = 0;
  bool may_add = true;  // false: the tenant is at its subscription limit

  void fields(auto& f) { f(name, incarnation, filter, options, id, may_add); }
};

/// Removes a subscription, after its route has been removed. An earlier connection of the session
/// may also do this, unless a newer connection has subscribed to the filter again. Removing a
/// shared subscription also emits RemoveRoutes, and returns the subscription's incarnation.
struct Unsubscribe {
  Name name;
  Incarnation incarnation = 0;
  std::string filter;

  void fields(auto& f) {
    f(name, incarnation, filter);
    f.constant(1);
  }
};

/// Records an incoming QoS 2 PUBLISH of the session, before it is dispatched.
struct Accept {
  Name name;
  Incarnation incarnation = 0;
  std::uint16_t packet_id = 0;
  std::uint64_t sequence = 0;  // the publisher's sequence number

  void fields(auto& f) { f(name, incarnation, packet_id, sequence); }
};

/// Records that a QoS 2 publish (see Accept) has reached all receivers. If the client resends it,
/// it is then acked without being dispatched again. This operation is not urgent: queues
/// deduplicate anyway, so only transient subscribers could see a duplicate.
struct HandedOut {
  Name name;
  Incarnation incarnation = 0;
  std::uint16_t packet_id = 0;
  std::uint64_t sequence = 0;  // as in Accept; identifies the publish even after a takeover

  void fields(auto& f) { f(name, incarnation, packet_id, sequence); }
};

/// Records a PUBREL, before PUBCOMP is sent.
struct Release {
  Name name;
  Incarnation incarnation = 0;
  std::uint16_t packet_id = 0;

  void fields(auto& f) { f(name, incarnation, packet_id); }
};

/// Inserts one publication into the queues of many sessions.
struct Insert {
  struct Target {
    Name name;
    /// The incarnation of the subscription that this message is for (the newest, if several match).
    /// The inbox uses it to detect stale routes left by an earlier session. 0 skips the check.
    Incarnation route = 0;
    /// QoS 0 is not stored. A connected client gets it after all earlier inserts.
    codec::QoS qos = codec::QoS::at_least_once;
    bool retain = false;  // the RETAIN flag to send
    std::vector<std::uint32_t> subscription_ids;
    // Set for the copy of a shared group. Only a HandOver has the filter.
    std::string shared_group;
    std::string shared_filter;

    void fields(auto& f) {
      f(name, route, qos, retain, subscription_ids, shared_group, shared_filter);
    }
  };

  std::uint32_t publication = 0;  // index in Command::publications
  /// True if inboxes must deduplicate the message by (publisher, sequence), because the publisher
  /// may resend it after a crash. The publisher never resends a sequence below `done_below`.
  bool once = false;
  std::uint64_t done_below = 0;
  // A retained message sent for a new subscription. It does not count against the quota.
  bool retained_feed = false;
  // False: drop the message, because it exceeds a limit of the tenant.
  bool has_room = true;
  /// A session that holds half of this is Result::pressed. With queue::kNoShare, it takes the
  /// message only if that passes through (queue::kPassingBytes). Below level 5, so does one that
  /// holds more than this.
  queue::Share share{};
  /// The limit that an operator has set for the queue. From level 5 on, it replaces the Quota's.
  queue::Share cap{};
  absl::InlinedVector<Target, 1> targets;  // one fits into an Operation at no cost
  /// Store the publication once per hash bucket of sessions (keys.h) instead of once per queue. The
  /// queues refer to that copy.
  bool shares = false;

  void fields(auto& f) {
    unsigned room = !has_room ? 0 : share == queue::kNoShare ? 2 : 1;
    if (room == 1 && share != queue::Share{} && f.since(2)) room = 3;
    f(publication, once, done_below, retained_feed, room, shares);
    f.list(targets, [&f](Target& target) { f(target); });
    f.check(room <= 2 || (room == 3 && f.since(2)));
    if (room == 3) f(share);
    if (f.reads()) has_room = room != 0;
    if (f.reads() && room == 2) share = queue::kNoShare;
    if (f.since(5)) cap.fields_if_any(f);
  }
};

/// A QoS 0 message for a persistent session. It bypasses the log.
struct Unlogged {
  mqtt::PublicationRef publication;
  Insert::Target target;

  void fields(auto& f) { f(target, publication); }
};

using Unacknowledged = std::pair<Seq, Receipt::Outcome>;

/// Removes the messages that the client has finished by PUBACK, PUBCOMP or a negative PUBREC.
/// The operation is also accepted from a connection that has since lost the session.
struct Finish {
  Name name;
  Incarnation incarnation = 0;
  std::vector<Seq> seqs;
  /// Those of `seqs` that the client has not acknowledged, at least if they are direct messages.
  /// Absent in a command of level 1.
  std::optional<std::vector<Unacknowledged>> unacknowledged{};
  /// Unless it is 0, raises the Mark, so that it covers this many of the remaining messages.
  std::uint32_t reach = 0;

  void fields(auto& f) {
    f(name, incarnation, seqs);
    if (f.since(2)) f(unacknowledged);
    if (f.since(5)) f(reach);
  }
};

/// The answer to an Attach or Finish with a `reach`. A connection sends a message with an expiry
/// only up to its mark. So those beyond it are unsent and expire on time, even if the node dies.
struct Mark {
  Seq before = 0;  // the previous mark; after an Attach, that of the earlier connections
  Seq up_to = 0;   // may lie beyond the newest message
  /// The range has dropped the messages above `before`, up to `up_to`, that had expired by then.
  mqtt::TimeMs stamp_ms = 0;

  void fields(auto& f) { f(before, up_to, stamp_ms); }
};

/// Records a PUBREC, before PUBREL is sent. From then on only the message's id is kept.
struct Received {
  Name name;
  Incarnation incarnation = 0;
  Seq seq = 0;

  void fields(auto& f) { f(name, incarnation, seq); }
};

/// Proposed by the range itself. Handles the sessions and wills that are due by the command's
/// stamp, and the sessions of ended epochs. Stops after about `limit` writes, but handles at least
/// one session. A quarter as many more may drop expired messages, and as many more erase remains.
/// Repeat it until next_due_us() and next_sweep_us() are in the future.
struct Tick {
  std::uint32_t limit = 1000;

  void fields(auto& f) { f(limit); }
};

/// Ends this liveness epoch and all earlier epochs of the same node. Later Ticks detach the
/// affected sessions as if their connections had broken at the time of this command. All their
/// queued messages are treated as possibly sent, except those with an expiry beyond the Mark.
struct EndEpoch {
  LivenessEpoch epoch;

  void fields(auto& f) { epoch.fields_with_fixed_node(f); }
};

/// Removes the intents and presence events that have been carried out.
struct OutboxDone {
  std::vector<std::uint64_t> intents;
  std::vector<std::uint64_t> events{};  // numbers of the published presence events

  void fields(auto& f) { f(intents, events); }
};

/// Records that all retained messages of a subscription are sent or queued. Nobody waits for the
/// result. If this is lost, they are sent again when the client reconnects.
struct Fed {
  Name name;
  Incarnation incarnation = 0;
  std::string filter;
  // The subscription's incarnation. If the client has subscribed again since, the operation is
  // ignored.
  Incarnation route = 0;

  void fields(auto& f) { f(name, incarnation, filter, route); }
};

/// An operation on the queue that has this name (mqtt/state/queue/names.h), or an Append to a
/// partition of a stream. Always has a result.
struct QueueCall {
  Name name;
  queue::Operation operation;

  void fields(auto& f) {
    f(name);
    f.constant(queue::kFormatVersion);
    f(operation);
  }
};

/// Moves a QoS 2 message from a shared group's queue into the inbox of the persistent member it was
/// assigned to. The operation is idempotent and ignores the quota.
///
/// The result's `incarnation` field holds the message's Seq, or 0 for a duplicate and for a message
/// that was dropped as expired. Result::absent means that the subscription has ended or was
/// replaced. It guarantees that the message has not been moved and never will be.
struct HandOver {
  Name name;
  std::string filter;     // the subscription's full filter, including the group prefix
  Incarnation route = 0;  // the subscription's incarnation
  queue::ConsumerId consumer;
  std::uint64_t claim = 0;
  // The consumer's lowest open claim (queue::Claims::lowest). The inbox treats lower claims as
  // duplicates.
  std::uint64_t done_below = 0;
  mqtt::PublicationRef message;

  void fields(auto& f) {
    f(name, filter, route);
    consumer.epoch.fields_with_fixed_node(f);
    f(consumer.number, claim, done_below, message);
  }
};

/// Updates the quota that Attach has set. Used when the limits change while the client is
/// connected. Lowering the quota removes nothing from the session.
struct SetQuota {
  Name name;
  Incarnation incarnation = 0;
  Quota quota;

  void fields(auto& f) { f(name, incarnation, quota); }
};

/// Asks whether a message would pass through the session (queue::kPassingBytes). Result::full means
/// no. It changes nothing.
struct Probe {
  Name name;
  /// If present, it asks instead whether an Insert with this share would get Result::pressed.
  std::optional<queue::Share> share{};

  void fields(auto& f) {
    f.check(f.since(2));
    f(name);
    if (f.since(3)) f(share);
  }
};

/// Shortens the expiry of an offline session, counted from its disconnect. Proposed by the range.
struct LimitExpiry {
  Name name;
  std::uint32_t expiry_s = 0;

  void fields(auto& f) { f(name, expiry_s); }
};

/// An operation on the partition that has this name (mqtt/state/stream/names.h). Always has a
/// result.
struct StreamCall {
  Name name;
  stream::Operation operation;

  void fields(auto& f) { f(name, operation); }
};

/// Stores how far the session has read a stream. The first one for a filter needs a subscription to
/// it. The position then lasts as long as the session, and counts as a subscription even without
/// one.
struct Advance {
  Name name;
  Incarnation incarnation = 0;
  std::string filter;  // the full filter, with `$stream/` or `$replay/`
  stream::Position position;

  void fields(auto& f) { f(name, incarnation, filter, position); }
};

// The result of the next two is an encoded ReceiptAnswer.

/// Sends a direct message, unless its id has a receipt.
struct SendDirect {
  Name name;
  std::string id;
  mqtt::PublicationRef message;
  bool awaits_answer = false;
  bool has_room = true;  // false: the tenant has none
  queue::Share share{};
  std::optional<Owner> unrecorded{};  // the connection, if its session is in InMemorySessions
  bool is_for_many = false;           // a refusal leaves a receipt, too, so that the sum has it
  std::string response_topic{};
  queue::Share cap{};  // see Insert

  void fields(auto& f) {
    f(name, id, awaits_answer, has_room, share, unrecorded, message);
    if (f.since(3)) f(is_for_many, response_topic);
    if (f.since(5)) cap.fields_if_any(f);
  }
};

struct AskReceipt {
  Name name;
  std::string id;        // empty: list the newest
  bool cancels = false;  // take the message back, if it was certainly not sent

  void fields(auto& f) { f(name, id, cancels); }
};

/// A connection tells the outcome of a transient session's direct message, or a client's answer.
struct ReportDirect {
  Name name;
  std::uint64_t number = 0;  // see receipt_number()
  std::optional<Receipt::Outcome> outcome{};
  std::optional<Receipt::Answer> answer{};

  void fields(auto& f) { f(name, number, outcome, answer); }
};

// The range's leader proposes the next two (stores::BacklogReview). Each changes nothing if its
// client has come back meanwhile.

/// Takes the subscriptions from a forgotten session that has reached its share.
struct CutOff {
  Name name;

  void fields(auto& f) { f(name); }
};

/// Ends a session that is cut off and drained, or overdue (Idleness). A drained one that reads a
/// group or stream only loses its connection.
struct EndIdle {
  Name name;

  void fields(auto& f) { f(name); }
};

/// The variant index is stored in the log, so add new operations only at the end.
using Operation = std::variant<Attach, Detach, Subscribe, Unsubscribe, Accept, HandedOut, Release,
                               Insert, Finish, Received, Tick, EndEpoch, OutboxDone, Fed, QueueCall,
                               HandOver, SetQuota, Clean, LimitExpiry, Probe, StreamCall, Advance,
                               SendDirect, AskReceipt, ReportDirect, Erase, CutOff, EndIdle>;

/// A batch of operations, applied in order and independently: a refusal does not stop the others.
struct Command {
  // Inserts refer to these by index, so that the command contains each payload only once.
  std::vector<mqtt::PublicationRef> publications;
  std::vector<Operation> operations;

  void fields(auto& f) { f(publications, operations); }
};

// -- replies --------------------------------------------------------------------------------------

enum class Result : std::uint8_t {
  // Success, which includes an Insert that was a duplicate. A reply omits it unless the operation
  // returns data, as Attach and Subscribe do.
  done,
  // For Insert, the message was dropped for lack of room. For Subscribe, the session has reached
  // Quota::max_subscriptions.
  full,
  // Insert, HandOver: there is no such persistent session, or the route belongs to an earlier one.
  no_inbox,
  fenced,       // another connection has taken the session over, or the session has ended
  foreign,      // Attach: the session belongs to another user, or mount point
  absent,       // Unsubscribe, HandOver: there is no such subscription
  wrong_range,  // the session lies outside this range's boundary, so another range must be asked
  // The operation is malformed, needs a persistent session, or finds the command's unique numbers
  // used up. It changes nothing.
  invalid,
  // The tenant's quota has no room for a new persistent session (Attach) or subscription
  // (Subscribe).
  over_total,
  // The Insert succeeded, but the queue of the target, which is online, is more than half full.
  pressed,
  // Attach: the tenant is at its connection limit, and there is no connection to take over from.
  no_place,
  // Attach with `yields`: the connection `previous` still has the session, and is told to close.
  occupied,
  // Attach: the session is newer than Attach::not_after. Also returned if presence is on and the
  // same command has already attached this session.
  late,
};
constexpr Result highest(Result) { return Result::late; }

/// The result of one operation. A Reply omits successes that return no data, so that the reply to a
/// batch of inserts is small.
struct OperationResult {
  std::uint32_t operation = 0;
  std::uint32_t target = 0;  // Insert: index of the target
  Result result = Result::done;
  // For Attach, the Session Present flag. For an Insert with Result::full, true if the session is
  // online. With Result::foreign, true if the caller must check the session's mount point itself.
  bool session_present = false;
  // Subscribe: the subscription existed. Attach: see SessionState::is_anew.
  bool replaced = false;
  // Attach returns the session's incarnation here, even with Result::foreign or Result::late.
  // Subscribe returns the incarnation for the new route. See Unsubscribe and HandOver for their use
  // of this field.
  Incarnation incarnation = 0;
  Incarnation birth = 0;          // set by Attach
  std::optional<Owner> previous;  // Attach: the connection that had the session, if any
  std::string user{};             // with Result::foreign: the session's user
  /// Set by Attach if wills or route removals of earlier connections are still pending. A Settled
  /// effect follows.
  bool unsettled = false;
  /// Encoded as the operation says.
  std::string answer{};
  std::uint64_t generation = 0;  // with Result::foreign: the session's

  bool operator==(const OperationResult&) const = default;
  void fields(auto& f) {
    bool has_user = !user.empty();
    bool has_answer = !answer.empty();
    f(operation, target, result);
    f.bits(session_present, replaced, previous, has_user, unsettled, has_answer);
    f(incarnation, birth);
    if (previous) f(*previous);
    if (has_user) f(user);
    if (has_answer) f(answer);
    if (result == Result::foreign && f.since(5)) f(generation);
  }
};

struct Reply {
  std::vector<OperationResult> results;

  bool operator==(const Reply&) const = default;
  void fields(auto& f) { f(results); }
};

// -- effects --------------------------------------------------------------------------------------

/// Sends a message to the connection of an online session. Only the leader emits this. If the
/// Deliver of a queued message is lost, the connection fetches the message once a later Deliver or
/// Waiting reveals the gap.
struct Deliver {
  struct Leader {
    std::uint64_t range = 0;
    std::uint64_t term = 0;
    std::uint64_t boundary_ver = 0;

    /// True if this leader served the session before `other` did. Leaders of one range are ordered
    /// by Raft term. Leaders of different ranges are ordered by boundary version, because only a
    /// split moves a session to another range.
    bool is_before(const Leader& other) const {
      return range == other.range ? term < other.term : boundary_ver < other.boundary_ver;
    }
  };
  Owner owner;
  Incarnation incarnation = 0;
  Seq seq = 0;  // 0: not queued. It has QoS 0, or is the direct message of a transient session
  mqtt::PublicationRef publication;
  codec::QoS qos = codec::QoS::at_least_once;
  bool retain = false;
  std::vector<std::uint32_t> subscription_ids;
  // True for a retained message sent for a new subscription, and for a shared group's message.
  bool is_fed = false;
  // The range leader that sent this. Set only for QoS 0, which has no seq by which to detect
  // reordering.
  Leader leader{};

  void fields(auto& f) {
    f(owner, incarnation, seq, qos, retain, subscription_ids, is_fed, publication, leader.range,
      leader.term, leader.boundary_ver);
  }
};

/// Tells the connection `owner` to close with reason 0x8E, because the connection `to` is taking
/// over its session. `to` is notified when `owner` has closed. Only the leader emits this.
///
/// After a forced takeover, a lost Evict would leave both connections open. So it is then also
/// stored as an intent, which the leader retries (broker::InboxReplica).
struct Evict {
  Owner owner;
  Owner to;
  std::uint64_t intent = 0;  // the intent's id, or 0 if the session was not taken by force
  std::uint64_t range = 0;   // the range that owns the intent

  void fields(auto& f) { f(owner.epoch, owner.session, to.epoch, to.session); }
  void fields_between_nodes(auto& f) { f(owner, to, intent, range); }
};

/// Tells a connection that may have missed deliveries that its queue has messages up to `last`.
struct Waiting {
  Owner owner;
  Incarnation incarnation = 0;
  Seq last = 0;

  void fields(auto& f) { f(owner, incarnation, last); }
};

/// Tells a connection that the wills and route removals of its session are all done: those of
/// earlier connections after an Attach, and its own after a Detach. Only the leader emits this.
struct Settled {
  Owner owner;

  void fields(auto& f) { f(owner); }
};

/// An intent to publish a will. Leaders repeat it until OutboxDone is applied, and receivers
/// deduplicate by its id.
struct PublishWill {
  std::uint64_t intent = 0;
  Name name;         // the session that left the will
  std::string user;  // the user's rights are checked again when the will is published
  mqtt::PublicationRef publication;
  /// The end of the connection plus the client's own delay, however much later the will is
  /// published; see retain::Store::Will. 0 below level 4.
  mqtt::TimeMs due_ms = 0;
  /// If set, `due_ms` counts from the end of the node's liveness epoch, which follows its death.
  bool node_died = false;
  std::uint64_t generation = 0;  ///< of `user`

  void fields(auto& f) {
    f(user, publication);
    if (f.since(4)) f(due_ms, node_died);
    if (f.since(5)) f(generation);
  }
};

/// An intent to clean up after ended subscriptions: remove their routes, or for shared
/// subscriptions, remove the member from the group's queue.
struct RemoveRoutes {
  struct Route {
    std::string filter;  // the full filter, including any $share/<group>/ prefix
    Incarnation incarnation = 0;

    void fields(auto& f) { f(filter, incarnation); }
  };
  std::uint64_t intent = 0;
  Name name;
  std::vector<Route> routes;
  /// A fenced connection may still be adding these routes; see dist::RouteChange.
  bool leaves_tombstones = false;

  void fields(auto& f) {
    f(routes);
    if (f.since(2)) f(leaves_tombstones);
  }
};

using Effect = std::variant<Deliver, Evict, PublishWill, RemoveRoutes, Settled, queue::Claimed,
                            queue::Reroute, PresenceEvent, stream::Changed>;

// -- the state from which a session resumes

struct Subscription {
  codec::SubscriptionOptions options;
  std::uint32_t id = 0;
  Incarnation incarnation = 0;  // the route's incarnation
  bool feed_owed = false;       // retained messages are still to be sent; cleared by Fed

  bool operator==(const Subscription&) const = default;
  void fields(auto& f) { f(options, id, incarnation, feed_owed); }
};

/// An incoming QoS 2 PUBLISH whose PUBREL has not arrived yet.
struct Accepted {
  std::uint16_t packet_id = 0;
  std::uint64_t sequence = 0;
  bool handed_out = false;

  void fields(auto& f) { f(sequence, handed_out); }
};

struct SessionState {
  Incarnation incarnation = 0;
  Incarnation birth = 0;
  std::vector<std::pair<std::string, Subscription>> subscriptions;  // sorted by filter
  std::vector<Accepted> accepted;
  std::vector<Seq> received;  // messages that got a PUBREC and await PUBCOMP, sorted
  Seq head = 0;               // the oldest unfinished message, or last + 1 if there is none
  Seq last = 0;               // the newest message; 0: never had one
  Seq sent_up_to = 0;         // messages up to here may have been sent, and so need DUP
  std::vector<std::pair<std::string, stream::Position>> positions{};  // by filter; see Advance
  /// Every connection since this incarnation has detached by itself, which it does only after its
  /// changes of routes. So all later subscriptions have their routes. 0: unknown.
  Incarnation routed_after = 0;
  bool is_cut_off = false;
  // Not encoded: the connection's loop takes these from its Attach.
  std::optional<Mark> mark{};
  bool is_anew = false;  ///< it was cut off, and only Session Present 0 makes its client subscribe

  void fields(auto& f) {
    f(incarnation, birth, subscriptions);
    f.list(accepted, [&f](Accepted& one) { f(one.packet_id, one); });
    f(received, head, last, sent_up_to);
    if (f.since(2)) f(positions);
    if (f.since(3)) f(routed_after);
    if (f.since(5)) f(is_cut_off);
  }
};

/// One queued message, as it is stored.
struct Message {
  Seq seq = 0;
  mqtt::PublicationRef publication;
  codec::QoS qos = codec::QoS::at_least_once;
  bool retain = false;
  std::vector<std::uint32_t> subscription_ids;
  std::string shared_group;
  std::string shared_filter;

  void fields(auto& f) {
    f(seq, qos, retain, subscription_ids, shared_group, shared_filter, publication);
  }
  /// The stored record up to its content. It is written from an Insert::Target, and read into a
  /// Message. `shares`: the content is a reference to a shared payload.
  static void stored_fields(auto& f, auto& one, bool& outside_quota, bool& shares) {
    bool is_qos2 = one.qos == codec::QoS::exactly_once;
    f.bits(one.retain, is_qos2, outside_quota, shares);
    f(one.subscription_ids, one.shared_group, one.shared_filter);
    if constexpr (std::is_same_v<decltype(one), Message&>) {
      if (is_qos2) one.qos = codec::QoS::exactly_once;
    }
  }
};

}  // namespace skald::inbox
