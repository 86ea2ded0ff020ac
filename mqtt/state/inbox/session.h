// A session in the memory of an inbox machine.
//
// A transient session costs under 200 bytes: one allocation, with its key and user appended, and
// two entries in ordered sets (session_table.h). Inbox has the fields that only persistent sessions
// need. Payloads are not kept in memory, except for wills.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/tenant/tallies.h"
#include "mqtt/state/inbox/subscription_set.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

/// The resource usage of one tenant in one range. Gauges reflect the current state. Counters start
/// at zero when the state machine is created.
struct Usage {
  std::uint64_t sessions = 0;
  std::uint64_t persistent = 0;  // how many of `sessions` are persistent
  std::uint64_t online = 0;
  std::uint64_t subscriptions = 0;   // with Positions::unsubscribed
  std::uint64_t shared = 0;          // shared subscriptions
  std::uint64_t messages = 0;        // messages in the queues of all sessions
  std::uint64_t own_messages = 0;    // those for the node's own clients
  std::uint64_t bytes = 0;           // size of the queued messages
  std::uint64_t content_bytes = 0;   // the same, with each shared payload only once
  std::uint64_t record_bytes = 0;    // size of names, wills, filters and receipts
  std::uint64_t key_bytes = 0;       // tenant::key_bytes() and id_bytes() of all records
  std::uint64_t presence_bytes = 0;  // size of the pending presence events

  std::uint64_t inserted = 0;
  std::uint64_t repeated = 0;      // duplicate Inserts and HandOvers that were ignored
  std::uint64_t dropped_full = 0;  // new messages dropped for lack of room
  // Deduplication entries evicted from Traffic::publishers. Their messages may be delivered twice.
  std::uint64_t forgotten_repeats = 0;
  std::uint64_t wills = 0;
  // Connections that got no presence events, because kMaxPresenceBytes was reached.
  std::uint64_t presence_dropped = 0;
  std::uint64_t expired = 0;  // sessions whose expiry interval had passed
};
using UsageRef = tenant::Tallies<Usage>::Ref;

/// Describes for the log a persistent session that has expired, or that another user has replaced.
struct LostSession {
  Name name;
  std::uint32_t expiry_s = 0;
  std::uint64_t messages = 0;                // dropped with the session
  std::string user{};                        // the owner of a replaced session
  std::optional<std::string> replaced_by{};  // the other user
};

/// The in-memory entry of a queued message. Its content is only in the store.
struct Queued {
  mqtt::TimeMs expiry_ms = 0;
  std::uint32_t bytes : 31 = 0;
  // True if the message counts against the session's quota. False for retained messages sent for a
  // new subscription, and for messages from a shared group (HandOver).
  bool counts : 1 = true;
  // Number of the shared payload record, or 0 if the message's own record contains the payload.
  std::uint32_t payload = 0;
};

struct PublisherId {
  LivenessEpoch epoch;
  std::uint64_t session = 0;

  auto operator<=>(const PublisherId&) const = default;
};

/// The sequence numbers already received from one publisher, kept to detect resent messages.
struct Seen {
  std::uint64_t done_below = 0;  // all lower sequences were seen, or will not be sent
  // The queue position of this publisher's latest message. It is used to evict the least recently
  // seen publisher when the table is full.
  Seq last_seq = 0;
  std::vector<std::uint64_t> sequences;  // the sequences seen from done_below on, sorted

  void fields(auto& f) {
    f(done_below, last_seq);
    std::uint64_t before = done_below;
    f.list(sequences, [&](std::uint64_t& sequence) {
      const std::uint64_t least = before;
      f.delta(sequence, before);
      f.check(sequence >= least);
    });
  }
};

// Maximum number of publishers that one inbox remembers for deduplication. Publishers of presence
// events do not count.
inline constexpr std::size_t kMaxPublishers = 256;
// Maximum number of sequence numbers remembered for one publisher.
inline constexpr std::size_t kMaxSeenSequences = 1024;

/// The queued messages above Inbox::expires_above() that have an expiry; see message_expiry.cc.
struct Expiring {
  absl::btree_set<std::pair<mqtt::TimeMs, Seq>> messages;  // earliest first
  std::uint64_t sweep_us = 0;  // maintained by SessionTable; 0: no sweep is planned
};

/// How far a session has read streams; see Advance.
struct Positions {
  absl::btree_map<std::string, stream::Position, std::less<>> by_filter;
  std::size_t unsubscribed = 0;  // those that have no subscription
};

/// The unfinished messages from and to a persistent session.
struct Traffic {
  absl::btree_map<Seq, Queued> messages;
  absl::btree_set<Seq> received;
  absl::btree_map<std::uint16_t, Accepted> accepted;
  absl::btree_map<PublisherId, Seen> publishers;
  std::uint64_t counted_messages = 0;
  std::uint64_t counted_bytes = 0;
  std::unique_ptr<Expiring> expiring;    // null if there are none
  std::unique_ptr<Positions> positions;  // likewise
  // tenant::id_bytes() of the messages for which that is not 0; null if there never was one.
  std::unique_ptr<absl::btree_map<Seq, std::uint64_t>> id_bytes;
};

/// What tells a forgotten session from a busy one; see backlogs.cc.
struct Idleness {
  /// The minute since which messages have waited without an ack, or that of the cut-off. 0: not
  /// known.
  std::uint32_t since_min = 0;
  bool is_cut_off = false;
  bool asks_for_expiry = false;  ///< see Attach
  bool is_overdue = false;       ///< it has been offline for kUsualExpiryS, and was spared

  void fields(auto& f) { f(since_min, is_cut_off, asks_for_expiry, is_overdue); }
};

/// The part of a session that outlives its connection. Most sessions are offline and have no
/// messages, so Traffic is allocated on first use.
class Inbox {
 public:
  explicit Inbox(UsageRef tenant_usage) : usage(tenant_usage) {}

  const Traffic& traffic() const { return traffic_ ? *traffic_ : kNoTraffic; }
  Traffic& edit_traffic() {
    return *(traffic_ ? traffic_ : traffic_ = std::make_unique<Traffic>());
  }
  /// Frees the traffic if it is empty.
  void shrink();
  /// Messages with an expiry above this seq count as unsent.
  Seq expires_above() const { return mark.value_or(sent_up_to); }

  const UsageRef usage;          // the tenant's usage
  const Quota* quota = nullptr;  // owned by the state machine
  SubscriptionSet subscriptions;
  Seq last = 0;
  Seq sent_up_to = 0;
  std::optional<Seq> mark;       // see Mark; absent if the last connection has obeyed none
  Seq floor = 0;                 // messages up to here are the remains of an earlier session
  std::uint64_t end_due_us = 0;  // expiry time of an offline session; 0: never
  Incarnation routed_after = 0;  // see SessionState
  std::uint64_t mount = 0;       // the Attach::mount with which it began; 0: not known
  Idleness idle;

 private:
  static const Traffic kNoTraffic;

  std::unique_ptr<Traffic> traffic_;
};

struct Session;

/// An element of an ordered set of sessions. Sorted by hash and then by key, so that sessions with
/// the same top hash byte are adjacent.
struct SessionEntry {
  std::uint64_t hash = 0;
  Session* session = nullptr;
};

/// The sessions of one liveness epoch that are online.
struct EpochSessions;

/// The members that a Session and its record have in common. They are copied as a whole.
struct SessionBase {
  Incarnation incarnation = 0;
  Incarnation birth = 0;
  std::uint64_t generation = 0;  // of its user; see Attach
  mqtt::PublicationRef will;     // null: none
  std::uint32_t will_delay_s = 0;
  std::uint32_t expiry_s = 0;
  // The client was disconnected because its node stopped. Its will is not published if it comes
  // back.
  bool drained : 1 = false;
  bool has_state : 1 = false;  // the client has a retained presence state
  // The connection does not see the unsent messages that had expired when it attached.
  bool hides_expired : 1 = false;
  // A connection has lost this session without a Detach, which follows its changes of routes. So
  // those may still be on their way.
  bool has_fenced : 1 = false;
  EndReason reason = EndReason::unknown;  // the reason for the last (or pending) disconnect
};

/// The stored record of a session.
struct SessionRecord : SessionBase {
  std::string_view user;
  std::optional<Owner> owner;
  std::uint64_t left_ms = 0;
  std::uint64_t will_due_us = 0;
  std::optional<Quota> quota{};  // present for a persistent session
  std::uint64_t end_due_us = 0;
  std::optional<std::string_view> origin{};
  Incarnation routed_after = 0;
  std::uint64_t mount = 0;
  Idleness idle{};
  std::optional<Seq> mark{};
  Seq floor = 0;

  void fields(auto& f) {
    bool has_will = static_cast<bool>(will), has_reason = reason != EndReason::unknown;
    bool drained_bit = drained, state_bit = has_state, hides_bit = hides_expired;
    f.bits(owner, quota, has_will, drained_bit, has_reason, origin, state_bit, hides_bit);
    if (f.reads()) hides_expired = hides_bit;
    if (f.reads()) drained = drained_bit;
    if (f.reads()) has_state = state_bit;
    f(incarnation, birth, expiry_s, user);
    if (owner) f(*owner);
    if (quota) f(*quota, end_due_us);
    if (has_will) f(will_due_us, will_delay_s, will);
    if (has_reason) f(reason, left_ms);
    if (origin) f(*origin);
    bool fenced_bit = has_fenced;
    if (f.since(2)) f(fenced_bit);
    if (f.reads()) has_fenced = fenced_bit;
    if (quota && f.since(3)) f(routed_after);
    if (quota && f.since(4)) f(mount);
    if (quota && f.since(5)) f(idle, mark, floor);
    if (f.since(5)) f(generation);
  }
};

/// The state of one session. SessionTable creates and destroys it, and maintains the members marked
/// below.
struct Session : SessionBase {
  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size}; }
  std::string_view user() const {
    return {reinterpret_cast<const char*>(this + 1) + key_size, user_size};
  }
  bool online() const { return epoch != nullptr; }

  // Maintained by SessionTable:
  std::uint16_t user_size = 0;
  std::uint32_t key_size = 0;
  std::uint64_t hash = 0;
  EpochSessions* epoch = nullptr;  // null: offline
  union {
    std::uint64_t owner_session = 0;  // while online: the connection's Owner::session
    // While offline: the time of the disconnect, or 0 if unknown. It is set by the state machine.
    std::uint64_t left_ms;
  };
  std::uint64_t will_due_us = 0;  // time at which an offline session's will is published

  // Maintained by the state machine:
  std::size_t record_bytes = 0;  // its names and will, as counted in Usage::record_bytes
  std::unique_ptr<Inbox> inbox;  // null: not persistent
  // The connection's Presence::origin, kept until its "disconnected" event is emitted.
  std::unique_ptr<std::string> origin;
};

}  // namespace skald::inbox
