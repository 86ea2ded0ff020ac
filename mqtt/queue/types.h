// The operations on a queue, and what it tells its consumers (docs/design.md, "Queues").
//
// A message for a shared group belongs to the group's queue, and members take it. Messages are
// numbered by *offset*. A *consumer* is one subscription of one connection. A *claim* gives one
// offset to one consumer; a consumer's claims are numbered from 1.
//
// Invariant: each offset is waiting, claimed once, settled, or dropped and counted (Counters).
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/codec/types.h"
#include "mqtt/publication.h"

namespace skald::queue {

using Offset = std::uint64_t;

inline constexpr std::uint32_t kMaxCredit = 1024;      ///< open claims of one consumer
inline constexpr std::size_t kMaxMembers = 10'000;     ///< per queue
inline constexpr std::size_t kMaxBlockMessages = 256;  ///< per Append
/// While this many returned messages wait, no new offset is claimed.
inline constexpr std::size_t kMaxReturned = 4096;

enum class WhenFull : std::uint8_t { refuse, drop_newest, drop_oldest };

/// The settings of a declared queue.
struct Settings {
  bool ordered = false;
  std::uint64_t max_bytes = std::uint64_t{1} << 30;
  std::uint32_t max_age_s = 0;  ///< 0: no limit
  WhenFull when_full = WhenFull::refuse;
  std::uint32_t max_deliveries = 0;  ///< 0: no limit
  /// The name of the declared queue that gets a message after max_deliveries tries. If empty, the
  /// message is dropped.
  std::string dead_letters{};

  bool operator==(const Settings&) const = default;
};

struct ConsumerId {
  LivenessEpoch epoch;       ///< the connection's epoch; node 0: an internal consumer, see Stage
  std::uint64_t number = 0;  ///< unique in the epoch; its loop is in the low 8 bits

  auto operator<=>(const ConsumerId&) const = default;
};

/// The subscription behind a consumer.
struct Member {
  std::string client_id;
  bool by_name = false;           ///< subscribed as `$queue/...`; a session may have both forms
  std::uint64_t incarnation = 0;  ///< the subscription's incarnation; 0: the session is transient

  bool is_persistent() const { return incarnation != 0; }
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
  };
  /// Identifies a message that its publisher may resend, so that the queue can deduplicate it.
  struct Once {
    std::uint32_t message = 0;  ///< index in `heads`, ascending
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    std::uint64_t done_below = 0;
  };
  /// The room left on the node and in the tenant's quota. The queue's own limit also applies.
  enum class Room : std::uint8_t {
    any,
    /// Nearly full. A queue accepts messages only if it has connected members, and holds at most
    /// Queue::kPassingBytes.
    passing,
    none,
  };

  std::uint64_t route = 0;  ///< the incarnation of the route by which the sender found the queue
  std::uint64_t group_bytes = 0;  ///< the queue's byte limit; ignored by a declared queue
  /// Publishers stop waiting for members that have settled nothing for this long.
  std::uint32_t patience_ms = 0;
  Room room = Room::any;
  std::vector<Head> heads{};
  std::vector<Once> once{};
  std::string block{};  ///< publications (mqtt/publication_codec.h), one after the other
};

/// Adds a member or consumer. Creates the queue if there is none.
struct Join {
  ConsumerId consumer;  ///< its number is 0 if the member is persistent and offline
  Member member;
  codec::QoS qos = codec::QoS::at_least_once;  ///< granted
  std::uint32_t credit = 1;
  std::uint32_t max_members = 0;  ///< 0: kMaxMembers
  bool may_found = true;          ///< false: do not create the queue, as the tenant is at its limit
};

enum class Outcome : std::uint8_t {
  done,      ///< acked, even with an error code [MQTT-4.8.2-6], or sent at QoS 0
  expired,   ///< [MQTT-3.3.2-5]
  passed,    ///< the client may not read the message, or it is too large [MQTT-3.1.2-25]
  rejected,  ///< negative ack by a `$queue/` subscriber: requeued, and counts as a try
  unsent,    ///< requeued without counting a try
  in_doubt,  ///< dropped, because it may have reached a session that has since ended
};

/// Reports the outcomes of a consumer's claims. Claims that are not open are ignored.
struct Settle {
  struct Run {
    std::uint64_t first = 0;
    std::uint32_t count = 1;
    Outcome outcome = Outcome::done;
  };

  ConsumerId consumer;
  std::vector<Run> runs{};
  std::uint32_t credit = 0;  ///< the new credit; 0: unchanged

  void add(std::uint64_t claim, Outcome outcome) {
    if (!runs.empty() && runs.back().outcome == outcome &&
        runs.back().first + runs.back().count == claim) {
      ++runs.back().count;
    } else {
      runs.push_back({claim, 1, outcome});
    }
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
};

/// The subscription of a persistent member has ended. A late Join for it is refused.
struct Resign {
  Member member;
};

// The following operations come from operators.

/// Creates the queue or changes its settings. The queue then exists until Undeclare, even without
/// members.
struct Declare {
  Settings settings;
  bool may_found = true;  ///< false: do not create the queue, as the tenant is at its limit
};
/// The queue becomes an ordinary group; without members it ends.
struct Undeclare {};
/// Drops all messages that no connection has claimed.
struct Purge {};
/// Moves the dead letters that are waiting back to their original queues.
struct MoveBack {};

/// The variant index is stored in the log, so add new operations only at the end.
using Operation =
    std::variant<Append, Join, Settle, Leave, Resign, Declare, Undeclare, Purge, MoveBack>;

// -- answers --------------------------------------------------------------------------------------

/// The route from a queue's filter to the queue.
struct Route {
  /// Increases with each change, even when an ended queue is recreated under the same name.
  std::uint64_t incarnation = 0;
  bool declared = false;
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
  };

  Result result = Result::done;
  Route route{};  ///< The queue's current route. Set for Join, Declare and Undeclare.
  /// Append: how many more bytes may come before publishers must wait. Purge, MoveBack: the number
  /// of messages.
  std::uint64_t amount = 0;
  /// For Append, the indexes of the messages that did not fit, ascending.
  std::vector<std::uint32_t> left_out{};
  /// True: publishers of `left_out` get an error; false: those messages are dropped silently.
  bool refuses = false;
};

enum class Stage : std::uint8_t {
  active,   ///< it takes claims
  retired,  ///< it only settles its open claims
  /// The liveness epoch of the consumer's node has ended. The queue will remove the consumer, and
  /// treat all of its claims as sent.
  lost,
  // Consumers in the remaining stages have no connection; the broker moves their messages (see
  // Transfer).
  hands_over,    ///< Moves the QoS 2 claims of a disconnected persistent member into its inbox.
  dead_letters,  ///< takes messages to the dead-letter queue
  moves_back,    ///< returns dead letters to their original queues
};
constexpr bool is_transfer(Stage stage) { return stage >= Stage::hands_over; }

/// Leader only: send the consumer its claims, starting at `from`.
struct Claimed {
  std::string prefix;  ///< the queue's key prefix
  ConsumerId consumer;
  std::uint64_t from = 0;
};

/// An intent to change the queue's route in the dist range. A Join needs none, because the
/// subscriber's loop adds the route itself.
struct Reroute {
  enum class Change : std::uint8_t { declared, undeclared, ended };

  std::uint64_t intent = 0;  ///< also the new incarnation of the route
  std::string prefix;
  Change change = Change::ended;
};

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
  std::string messages{};  ///< one for each number, as in a block
};

/// Asks a loop on the leader's node to move claimed messages to an inbox or to another queue. The
/// leader repeats the request until the claims are settled.
struct Transfer {
  std::string tenant;
  std::string queue;  ///< its id (names.h)
  Stage stage = Stage::hands_over;
  Member member;             ///< for Stage::hands_over
  std::string dead_letters;  ///< as in Settings
  Claims claims;
};

/// Message counters of one queue, or of all queues of a tenant.
struct Counters {
  std::uint64_t appended = 0;
  std::uint64_t repeated = 0;  ///< recognised duplicates
  std::uint64_t refused = 0;   ///< no room, and the publisher was told
  std::uint64_t dropped_full = 0;
  std::uint64_t returned = 0;  ///< sent, and then requeued
  // The final outcomes of appended messages:
  std::uint64_t settled = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t dropped_oldest = 0;
  std::uint64_t dropped_expired = 0;  ///< by their own expiry, or by max_age_s
  std::uint64_t dropped_passed = 0;   ///< all connected members declined them (Outcome::passed)
  std::uint64_t dropped_in_doubt = 0;
  std::uint64_t dropped_deliveries = 0;  ///< reached max_deliveries, with no dead-letter queue
  std::uint64_t dropped_purged = 0;
  std::uint64_t dropped_with_end = 0;
};
using Counter = std::uint64_t Counters::*;
/// All counters, in their stored order.
inline constexpr Counter kCounters[] = {
    &Counters::appended,       &Counters::repeated,         &Counters::refused,
    &Counters::dropped_full,   &Counters::returned,         &Counters::settled,
    &Counters::dead_letters,   &Counters::dropped_oldest,   &Counters::dropped_expired,
    &Counters::dropped_passed, &Counters::dropped_in_doubt, &Counters::dropped_deliveries,
    &Counters::dropped_purged, &Counters::dropped_with_end};

}  // namespace skald::queue
