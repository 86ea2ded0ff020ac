// The operations on a queue, and what it tells its consumers (docs/internals/design.md, "Queues").
//
// A message for a shared group belongs to the group's queue, and members take it. Messages are
// numbered by *offset*. A *consumer* is one subscription of one connection. A *claim* gives one
// offset to one consumer; a consumer's claims are numbered from 1.
//
// Invariant: each offset is waiting, claimed once, settled, or dropped and counted (Counters).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "config/queue_settings.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::queue {

using Offset = std::uint64_t;
/// Stands for "no message"; greater than every offset.
inline constexpr Offset kNoOffset = UINT64_MAX;

/// The version byte before each operation, answer, batch of claims and record.
inline constexpr std::uint8_t kFormatVersion = 1;

/// Maximum number of open claims of one consumer.
inline constexpr std::uint32_t kMaxCredit = 1024;
/// Maximum number of members of a queue, unless Join::max_members sets another limit.
inline constexpr std::size_t kMaxMembers = 10'000;
/// Maximum number of messages in one Append.
inline constexpr std::size_t kMaxBlockMessages = 256;
/// While at least this many requeued messages are waiting, no new messages are assigned.
/// Parked messages and those that are set aside (backlog.h) do not count.
inline constexpr std::size_t kMaxReturned = 4096;
/// A session or queue with a connected consumer and fewer bytes than this keeps up. Messages *pass
/// through* it even beyond its share.
inline constexpr std::uint64_t kPassingBytes = 1 << 20;
/// A session must also hold fewer messages than this.
inline constexpr std::uint64_t kPassingMessages = 1000;
/// A smaller backlog never counts as having reached its share.
constexpr bool is_large(std::uint64_t bytes, std::uint64_t messages) {
  return bytes >= kPassingBytes || messages >= kPassingMessages;
}
/// A session or group is *forgotten* once it has acknowledged nothing for this long while messages
/// waited. At its share, it is then cut off instead of refusing publishes.
inline constexpr std::uint64_t kForgottenMs = 86'400'000;

/// The `max_bytes` of a group that only its share limits.
inline constexpr std::uint64_t kNoCap = std::uint64_t{1} << 56;
/// Such a group slows its publishers down as if this were its limit. Below level 5, it is.
inline constexpr std::uint64_t kUsualGroupBytes = 256 << 20;
constexpr std::uint64_t paced_bytes(std::uint64_t max_bytes) {
  return max_bytes == kNoCap ? kUsualGroupBytes : max_bytes;
}

/// A session or queue may grow while it holds less than both (mqtt/access/tenant/share.h).
struct Share {
  std::uint64_t bytes = UINT64_MAX;
  std::uint64_t messages = UINT64_MAX;

  bool operator==(const Share&) const = default;
  bool exceeds(std::uint64_t held_bytes, std::uint64_t held_messages) const {
    return held_bytes < bytes && held_messages < messages;
  }
  void fields(auto& f) { f(bytes, messages); }
  /// Takes one byte if nothing is limited.
  void fields_if_any(auto& f) {
    bool limits = *this != Share{};
    f(limits);
    if (limits) fields(f);
  }
};
inline constexpr Share kNoShare{0, 0};

using config::WhenFull;
/// An operator chooses them for a declared queue; for other queues, see Header::settings.
using Settings = config::QueueSettings;

struct ConsumerId {
  /// The liveness epoch of the consumer's connection. Its node is 0 for a queue's internal
  /// consumers (see own_consumer()).
  LivenessEpoch epoch;
  /// Unique within the epoch. For a connection's consumer, the low 8 bits are the index of the
  /// loop.
  std::uint64_t number = 0;

  auto operator<=>(const ConsumerId&) const = default;
  void fields(auto& f) { f(epoch, number); }
};

/// The subscription behind a consumer.
struct Member {
  std::string client_id;
  /// True if subscribed as `$queue/...` rather than `$share/...`. A session may have both
  /// subscriptions.
  bool by_name = false;
  std::uint64_t incarnation = 0;  ///< the subscription's incarnation; 0: the session is transient

  bool is_persistent() const { return incarnation != 0; }
  void fields(auto& f) { f(client_id, by_name, incarnation); }
};

// -- operations -----------------------------------------------------------------------------------

/// Adds the messages of a block. An Append without messages only asks how many bytes the queue will
/// still admit (Answer::amount).
struct Append {
  /// The metadata of one message. The queue relies on it alone, and never decodes the block.
  struct Head {
    std::uint32_t bytes = 0;  ///< encoded size in the block
    codec::QoS qos = codec::QoS::at_least_once;
    std::uint8_t hash = 0;  ///< hash byte of the topic
    /// 0: never. For a delayed message, the time at which it is due. Append::fields() lists it.
    mqtt::TimeMs expiry_ms = 0;
    // Only for a delayed message. Append::fields() lists them.
    std::uint32_t line = 0;  ///< messages with the same one keep their order (due_order.h); 0: none
    std::uint64_t author = 0;  ///< a hash of its user; 0: not known
    std::uint32_t most = 0;    ///< it is left out if its author has that many messages; 0: no limit

    void fields(auto& f) { f(bytes, qos, hash); }
  };
  /// Identifies a message that its publisher may resend, so that the queue can deduplicate it.
  struct Once {
    std::uint32_t message = 0;  ///< index in `heads`; Append::once is sorted by it
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    std::uint64_t done_below = 0;

    void fields(auto& f) { f(message, publisher, sequence, done_below); }
  };
  /// The room left on the node and in the tenant's quota. The queue's own limit also applies.
  enum class Room : std::uint8_t {
    any,
    /// The node or tenant is nearly full. A queue then accepts messages only if it has connected
    /// members, and only up to a total size of kPassingBytes.
    passing,
    none,
    /// Others have the messages already, so a queue that refuses takes them beyond its limit.
    admitted,
  };
  friend constexpr Room highest(Room) { return Room::admitted; }

  std::uint64_t route = 0;  ///< the incarnation of the route by which the sender found the queue
  std::uint64_t group_bytes = 0;  ///< the queue's byte limit; ignored by a declared queue
  /// Publishers stop waiting for members that have settled nothing for this long.
  std::uint32_t timeout_ms = 0;
  Room room = Room::any;
  std::vector<Head> heads{};
  std::vector<Once> once{};
  std::string block{};  ///< publications (mqtt/protocol/publication_codec.h), one after the other
  /// The publishes that the sender has refused for this queue since its last Append, to be counted.
  std::uint64_t refused = 0;

  void fields(auto& f) {
    Room written = room == Room::admitted && !f.since(2) ? Room::any : room;
    f(route, group_bytes, timeout_ms, written, heads, once, block);
    f.check(written != Room::admitted || f.since(2));
    if (f.reads()) room = written;
    if (!f.since(2)) return;
    bool expires = std::ranges::any_of(heads, [](const Head& one) { return one.expiry_ms != 0; });
    f(refused, expires);
    if (!expires) return;
    for (Head& head : heads) f(head.expiry_ms);
    if (!f.since(4)) return;
    for (Head& head : heads) f(head.line, head.author, head.most);
  }
};

/// Adds a member or consumer. Creates the queue if there is none.
struct Join {
  /// The consumer to add. A `number` of 0 adds only the member, which must be persistent; this is
  /// used while it is offline.
  ConsumerId consumer;
  Member member;
  codec::QoS qos = codec::QoS::at_least_once;  ///< the QoS granted to the subscription
  std::uint32_t credit = 1;
  std::uint32_t max_members = 0;  ///< member limit of the queue; 0 means kMaxMembers
  bool may_found = true;          ///< false: do not create the queue, as the tenant is at its limit
  // For the Membership (records.h). If absent, it keeps what it has.
  std::optional<std::string> user{};
  std::optional<std::string> topics{};

  void fields(auto& f) {
    f(consumer, member, qos, credit, max_members, may_found);
    if (f.since(3)) f(user, topics);
  }
};

enum class Outcome : std::uint8_t {
  done,     ///< acked, or sent at QoS 0
  expired,  ///< [MQTT-3.3.2-5]
  /// Declined, because the client is not allowed to read the message or it is too large for the
  /// client [MQTT-3.1.2-25].
  passed,
  rejected,  ///< a negative ack under `$queue/`, or none in time: requeued, and charged a try
  unsent,    ///< requeued without counting a try
  in_doubt,  ///< dropped, because it may have reached a session that has since ended
  /// A negative ack under `$share/`, or by a sink. The message leaves the group [MQTT-4.8.2-6].
  discarded,
};
constexpr Outcome highest(Outcome) { return Outcome::discarded; }

/// Reports the outcomes of a consumer's claims. Claims that are not open are ignored.
struct Settle {
  struct Run {
    std::uint64_t first = 0;
    std::uint32_t count = 1;
    Outcome outcome = Outcome::done;

    void fields(auto& f) { f(first, count, outcome); }
  };

  ConsumerId consumer;
  std::vector<Run> runs{};
  std::uint32_t credit = 0;  ///< the new credit; 0: unchanged
  /// Why a sink has discarded a claim, by its number, in words for the dead letter.
  std::vector<std::pair<std::uint64_t, std::string>> words{};

  void add(std::uint64_t claim, Outcome outcome) {
    if (!runs.empty() && runs.back().outcome == outcome &&
        runs.back().first + runs.back().count == claim) {
      ++runs.back().count;
    } else {
      runs.push_back({claim, 1, outcome});
    }
  }
  void fields(auto& f) {
    f(consumer, runs, credit);
    if (f.since(3)) f(words);
  }
};

/// The consumer takes no further claims. Its claims above `sent_up_to` are requeued.
struct Leave {
  ConsumerId consumer;
  std::uint64_t sent_up_to = 0;
  /// If true, the consumer keeps the messages already sent, because its client still acknowledges
  /// them after UNSUBSCRIBE [MQTT-3.10.4-3]. If false, sent QoS 1 messages are requeued. Sent
  /// messages of any other QoS never go to another member [MQTT-4.8.2-5].
  bool keeps_sent = false;
  /// Tells how far the sent messages are to blame for the end of the connection.
  enum class Blame : std::uint8_t {
    first,     ///< they are suspects; one that was sent alone, as the first, is charged a try
    suspects,  ///< the same without a charge, because the connection has had earlier messages
    none,      ///< the node or an operator has ended the connection
  };
  friend constexpr Blame highest(Blame) { return Blame::none; }
  Blame blame = Blame::first;

  void fields(auto& f) {
    f(consumer, sent_up_to, keeps_sent);
    if (f.since(2)) f(blame);
  }
};

/// The subscription of a persistent member has ended. A late Join for it is refused.
struct Resign {
  Member member;

  void fields(auto& f) { f(member); }
};

// The following operations come from operators.

/// Creates the queue or changes its settings. The queue then exists until Undeclare, even without
/// members.
struct Declare {
  Settings settings;
  bool may_found = true;  ///< false: do not create the queue, as the tenant is at its limit
  std::string filter{};   ///< see Route; empty: it stays
  /// Nothing changes unless the route has this incarnation. That of a queue that is not declared
  /// counts as 0.
  std::optional<std::uint64_t> expected{};

  void fields(auto& f) {
    f(settings, may_found);
    if (f.since(3)) f(filter, expected);
  }
};
/// Asks for the settings of a declared queue.
struct Describe {};
/// Turns a declared queue into an ordinary shared group, which ends once it has no members.
struct Undeclare {};
/// Drops all messages that no connection has claimed.
struct Purge {};
/// Returns the dead letters that wait in this queue to the queues that they came from.
struct MoveBack {};
/// Takes one message out of the queue, even from its consumer.
struct Remove {
  enum class To : std::uint8_t { nowhere, dead_letters, origin };
  friend constexpr To highest(To) { return To::origin; }

  Offset offset = 0;
  To to = To::nowhere;

  void fields(auto& f) { f(offset, to); }
};

/// Sets Membership::is_barred. The range's leader proposes it.
struct Bar {
  Member member;
  bool is_barred = true;

  void fields(auto& f) { f(member, is_barred); }
};

// The following operations come from a sink (sink_state.h).

/// Sets one entry of the sink's state. An empty value erases it.
struct PutState {
  std::string key;
  std::string value{};

  void fields(auto& f) { f(key, value); }
};
/// Asks for the next entries, in the order of their keys.
struct ReadState {
  std::string after{};

  void fields(auto& f) { f(after); }
};

/// Ends the pauses of delayed messages, so that they are tried again now. It looks at a bounded
/// number from this offset on. Answer::amount is the offset at which to go on; 0: there is none.
struct Wake {
  Offset from = 0;

  void fields(auto& f) { f(from); }
};

/// Takes the route from a forgotten group, until a member joins or acknowledges. The range's leader
/// proposes it when the group has reached its share.
struct CutOff {};

/// The variant index is stored in the log, so add new operations only at the end.
using Operation = std::variant<Append, Join, Settle, Leave, Resign, Declare, Undeclare, Purge,
                               MoveBack, Remove, Bar, Describe, PutState, ReadState, Wake, CutOff>;

// -- answers --------------------------------------------------------------------------------------

/// The route from a queue's filter to the queue.
struct Route {
  /// Increases with each change, even when an ended queue is recreated under the same name.
  std::uint64_t incarnation = 0;
  bool declared = false;
  std::string dead_letters{};  ///< as in Settings; see dist::QueueReceiver
  /// A queue's id keeps its first filter. Once that was changed, this is the present one.
  std::string filter{};
  std::string previous{};  ///< the filter whose route this incarnation removes; mostly empty

  void fields(auto& f) {
    f(incarnation, declared);
    if (f.since(2)) f(dead_letters);
    if (f.since(3)) f(filter, previous);
  }
};

/// How full a queue is. Loops judge by it whether to admit a publish.
struct Fill {
  std::uint64_t bytes = 0;
  std::uint64_t messages = 0;
  std::uint64_t max_bytes = 0;
  bool has_consumers = false;
  bool is_forgotten = false;  ///< see kForgottenMs

  void fields(auto& f) {
    f(bytes, messages, max_bytes, has_consumers);
    if (f.since(5)) f(is_forgotten);
  }
};

struct Answer {
  enum class Result : std::uint8_t {
    done,
    /// The queue does not exist. An Append also gets this if its route belongs to an earlier queue
    /// of the same name.
    no_queue,
    full,      ///< Join, Declare: too many members or queues
    resigned,  ///< Join: the member has already resigned
    invalid,
    fenced,  ///< the liveness epoch of the sender has ended; an earlier try may have been applied
    no_message,       ///< Remove: the queue has no such message
    is_moving,        ///< Remove: the message is on its way to another queue, inbox or topic
    no_dead_letters,  ///< Remove: Settings::dead_letters is empty
  };
  friend constexpr Result highest(Result) { return Result::no_dead_letters; }

  Result result = Result::done;
  Route route{};  ///< The queue's current route. Set for Join, Declare and Undeclare.
  /// For Append, how many more bytes the queue accepts before publishers must wait. For Purge and
  /// MoveBack, the number of messages that were waiting. For Remove, 1 if a consumer had it.
  std::uint64_t amount = 0;
  /// For Append, the indexes of the messages that did not fit, ascending.
  std::vector<std::uint32_t> left_out{};
  /// True: publishers of `left_out` get an error; false: those messages are dropped silently.
  bool refuses = false;
  std::optional<Fill> fill{};          ///< for Append
  std::optional<Settings> settings{};  ///< for Describe, and a Declare that is not as expected
  std::vector<PutState> state{};       ///< for ReadState; empty: there are no more

  void fields(auto& f) {
    f(result, route, amount, left_out, refuses);
    if (f.since(2)) f(fill);
    if (f.since(3)) f(settings);
    if (f.since(3)) f(state);
  }
};

enum class Stage : std::uint8_t {
  active,   ///< the consumer gets new claims
  retired,  ///< the consumer gets no new claims, but still settles its open ones
  /// The liveness epoch of the consumer's node has ended. The queue will remove the consumer, and
  /// treat all of its claims as sent.
  lost,
  // Consumers in the remaining stages have no connection; the broker moves their messages (see
  // Transfer).
  hands_over,    ///< Moves the QoS 2 claims of a disconnected persistent member into its inbox.
  dead_letters,  ///< takes messages to the dead-letter queue
  moves_back,    ///< returns dead letters to their original queues
  releases,      ///< publishes delayed messages that are due
};
constexpr Stage highest(Stage) { return Stage::releases; }
constexpr bool is_transfer(Stage stage) { return stage >= Stage::hands_over; }

/// Tells the range's leader to send a consumer its claims, starting at claim number `from`.
struct Claimed {
  std::string prefix;  ///< the queue's key prefix
  ConsumerId consumer;
  std::uint64_t from = 0;
};

/// An intent to change the queue's route in the dist range. A Join needs none, because the
/// subscriber's loop adds the route itself.
struct Reroute {
  enum class Change : std::uint8_t { declared, undeclared, ended };
  friend constexpr Change highest(Change) { return Change::ended; }

  std::uint64_t intent = 0;  ///< the intent's id, which is also the route's new incarnation
  std::string prefix;
  Change change = Change::ended;
  // See Route.
  std::string dead_letters{};
  std::string filter{};
  std::string previous{};

  Route route() const {
    return {intent, change == Change::declared, dead_letters, filter, previous};
  }
  void fields(auto& f) {
    f(change);
    if (f.since(2)) f(dead_letters);
    if (f.since(3)) f(filter, previous);
  }
};

/// Why a queue has given up on a message. kReasons has the words that a dead letter shows.
enum class Reason : std::uint8_t { none, max_deliveries, rejected, too_large, by_operator };
constexpr Reason highest(Reason) { return Reason::by_operator; }
inline constexpr const char* kReasons[] = {"max_deliveries", "max_deliveries", "rejected",
                                           "too_large", "operator"};

/// The leader sends this batch to a consumer. It holds all of the consumer's open claims with
/// numbers in [from, to). Claims are replicated state, so a consumer that misses a batch can ask
/// for it again.
struct Claims {
  ConsumerId consumer;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::uint64_t lowest = 0;  ///< all lower claims are settled and committed
  std::uint64_t last = 0;    ///< the newest claim
  bool ordered = false;
  std::vector<std::uint64_t> numbers{};
  std::string messages{};  ///< one encoded publication for each entry of `numbers`, concatenated

  /// A claim whose message has been sent before, or is given up.
  struct Repeat {
    std::uint64_t number = 0;
    std::uint32_t tries = 0;
    Reason reason = Reason::none;
    std::string words{};  ///< see Settle; only in a Transfer, which never leaves its node

    void fields(auto& f) { f(number, tries, reason); }
  };
  std::vector<Repeat> repeats{};  ///< sorted by number
  std::uint64_t alone = 0;        ///< the claim that must be the connection's only one; 0: none
  std::uint64_t revoked = 0;      ///< the last claim that an operator has taken away; 0: none
  std::uint32_t ack_timeout_s = Settings{}.ack_timeout_s;
  std::uint32_t prefetch = 0;
  bool delays_retries = false;
  std::string topics{};  ///< see Membership

  void fields(auto& f) {
    f(consumer, from, to, lowest, last, ordered, numbers, messages);
    if (f.since(2)) f(repeats, alone, revoked, ack_timeout_s, prefetch, delays_retries);
    if (f.since(3)) f(topics);
  }
};

/// Asks a loop on the leader's node to move claimed messages to an inbox or to another queue. The
/// leader repeats the request until the claims are settled.
struct Transfer {
  std::string tenant;
  std::string queue;  ///< the id of the source queue (names.h)
  Stage stage = Stage::hands_over;
  Member member;             ///< for Stage::hands_over
  std::string dead_letters;  ///< the name of the dead-letter queue, from Settings
  Claims claims;
};

/// Message counters of one queue, or of all queues of a tenant.
struct Counters {
  std::uint64_t appended = 0;
  std::uint64_t repeated = 0;  ///< recognised duplicates
  std::uint64_t refused = 0;   ///< messages that did not fit and whose publisher got an error
  std::uint64_t dropped_full = 0;
  std::uint64_t returned = 0;  ///< sent, and then requeued
  // The final outcomes of appended messages:
  std::uint64_t settled = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t dropped_oldest = 0;
  std::uint64_t dropped_expired = 0;  ///< exceeded their message expiry or the queue's max_age_s
  std::uint64_t dropped_passed = 0;   ///< all members declined them (Outcome::passed)
  std::uint64_t dropped_in_doubt = 0;
  std::uint64_t dropped_deliveries = 0;  ///< reached max_deliveries, with no dead-letter queue
  std::uint64_t dropped_purged = 0;
  std::uint64_t dropped_with_end = 0;
  std::uint64_t dropped_rejected = 0;  ///< Outcome::discarded, with no dead-letter queue

  void fields(auto& f) {
    f(appended, repeated, refused, dropped_full, returned, settled, dead_letters, dropped_oldest,
      dropped_expired, dropped_passed, dropped_in_doubt, dropped_deliveries, dropped_purged,
      dropped_with_end);
    if (f.since(2)) f(dropped_rejected);
  }
};
using Counter = std::uint64_t Counters::*;
inline constexpr Counter kCounters[] = {
    &Counters::appended,       &Counters::repeated,         &Counters::refused,
    &Counters::dropped_full,   &Counters::returned,         &Counters::settled,
    &Counters::dead_letters,   &Counters::dropped_oldest,   &Counters::dropped_expired,
    &Counters::dropped_passed, &Counters::dropped_in_doubt, &Counters::dropped_deliveries,
    &Counters::dropped_purged, &Counters::dropped_with_end, &Counters::dropped_rejected};

}  // namespace skald::queue
