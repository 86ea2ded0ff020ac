// The operations on a queue, and what it tells its consumers (docs/design.md, "Queues").
//
// A message for a shared group belongs to the group's queue, and members take it. Messages are
// numbered by *offset*. A *consumer* is one subscription of one connection. A *claim* gives one
// offset to one consumer; a consumer's claims are numbered from 1.
//
// Invariant: each offset is waiting, claimed once, settled, or dropped under a name (Counters).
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
inline constexpr std::size_t kMaxMembers = 10'000;     ///< of one queue
inline constexpr std::size_t kMaxBlockMessages = 256;  ///< of one Append
/// While so many returned messages wait, no new offset is claimed.
inline constexpr std::size_t kMaxReturned = 4096;

enum class WhenFull : std::uint8_t { refuse, drop_newest, drop_oldest };

/// Of a declared queue.
struct Settings {
  bool ordered = false;
  std::uint64_t max_bytes = std::uint64_t{1} << 30;
  std::uint32_t max_age_s = 0;  ///< 0: any
  WhenFull when_full = WhenFull::refuse;
  std::uint32_t max_deliveries = 0;  ///< 0: any number
  /// The name of the declared queue that gets a message after max_deliveries; empty: it is dropped.
  std::string dead_letters{};

  bool operator==(const Settings&) const = default;
};

struct ConsumerId {
  LivenessEpoch epoch;       ///< of its connection. Node 0: the queue's own, see Stage
  std::uint64_t number = 0;  ///< unique in the epoch; its loop is in the low 8 bits

  auto operator<=>(const ConsumerId&) const = default;
};

/// The subscription behind a consumer.
struct Member {
  std::string client_id;
  bool by_name = false;           ///< subscribed as `$queue/...`; a session may have both forms
  std::uint64_t incarnation = 0;  ///< of a persistent session's subscription; 0: transient

  bool is_persistent() const { return incarnation != 0; }
};

// -- operations -----------------------------------------------------------------------------------

/// Adds the messages of a block. Without messages it only asks for Answer::amount.
struct Append {
  /// All that the queue knows of a message: it never decodes the block.
  struct Head {
    std::uint32_t bytes = 0;  ///< in the block
    codec::QoS qos = codec::QoS::at_least_once;
    std::uint8_t hash = 0;  ///< of its topic
  };
  /// Names a message that its publisher may repeat, as inbox::Insert::once does.
  struct Once {
    std::uint32_t message = 0;  ///< its place in `heads`; rising
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    std::uint64_t done_below = 0;
  };
  /// How much room the node and the tenant have, beside the queue's own limit.
  enum class Room : std::uint8_t {
    any,
    passing,  ///< only for a short queue with connected members
    none,
  };

  std::uint64_t route = 0;        ///< the incarnation of the route that led here
  std::uint64_t group_bytes = 0;  ///< the limit, unless the queue is declared
  std::uint32_t patience_ms = 0;  ///< see Admission
  Room room = Room::any;
  std::vector<Head> heads{};
  std::vector<Once> once{};
  std::string block{};  ///< publications (mqtt/publication_codec.h), one after the other
};

/// Makes the queue if there is none.
struct Join {
  ConsumerId consumer;  ///< number 0: a persistent member whose client is away
  Member member;
  codec::QoS qos = codec::QoS::at_least_once;  ///< granted
  std::uint32_t credit = 1;
  std::uint32_t max_members = 0;  ///< 0: kMaxMembers
  bool may_found = true;          ///< false: the tenant has no room for one more queue
};

enum class Outcome : std::uint8_t {
  done,      ///< acknowledged, also negatively [MQTT-4.8.2-6]; or written at QoS 0
  expired,   ///< [MQTT-3.3.2-5]
  passed,    ///< this client may not read it, or it is too large for it [MQTT-3.1.2-25]
  rejected,  ///< a negative ack of a subscriber of `$queue/`: it returns, and that was a try
  unsent,    ///< it returns, and that was no try
  in_doubt,  ///< it may have reached a session that has ended: dropped
};

/// Claims that are not open are ignored.
struct Settle {
  struct Run {
    std::uint64_t first = 0;
    std::uint32_t count = 1;
    Outcome outcome = Outcome::done;
  };

  ConsumerId consumer;
  std::vector<Run> runs{};
  std::uint32_t credit = 0;  ///< from now on; 0: as before

  void add(std::uint64_t claim, Outcome outcome) {
    if (!runs.empty() && runs.back().outcome == outcome &&
        runs.back().first + runs.back().count == claim) {
      ++runs.back().count;
    } else {
      runs.push_back({claim, 1, outcome});
    }
  }
};

/// The consumer takes no further claims; those above `sent_up_to` return.
struct Leave {
  ConsumerId consumer;
  std::uint64_t sent_up_to = 0;
  /// After UNSUBSCRIBE the client still acknowledges what was sent [MQTT-3.10.4-3]. Otherwise sent
  /// claims of QoS 1 return, and others are never given again [MQTT-4.8.2-5].
  bool keeps_sent = false;
};

/// The subscription of a persistent member has ended. A Join of it that lands later is refused.
struct Resign {
  Member member;
};

// Of operators.

/// Makes the queue or changes its settings. It lasts until Undeclare.
struct Declare {
  Settings settings;
  bool may_found = true;  ///< as in Join
};
/// The queue becomes an ordinary group; without members it ends.
struct Undeclare {};
/// Drops all messages that no connection has claimed.
struct Purge {};
/// Moves the dead letters that wait now to the queues that they came from.
struct MoveBack {};

/// The index is the kind byte in the log: only ever append.
using Operation =
    std::variant<Append, Join, Settle, Leave, Resign, Declare, Undeclare, Purge, MoveBack>;

// -- answers --------------------------------------------------------------------------------------

/// The route from a queue's filter to the queue.
struct Route {
  /// Rises with each change, also from an ended queue to the next one of its name.
  std::uint64_t incarnation = 0;
  bool declared = false;
};

struct Answer {
  enum class Result : std::uint8_t {
    done,
    no_queue,  ///< Append: or the route is that of an earlier queue of this name
    full,      ///< Join, Declare: too many members or queues
    resigned,  ///< Join: it is late
    invalid,
    fenced,  ///< the liveness epoch of the sender has ended; an earlier try may have been applied
  };

  Result result = Result::done;
  Route route{};  ///< Join, Declare; Undeclare: what its intent carries
  /// Append: bytes that may still come before publishers are to wait. Purge, MoveBack: messages.
  std::uint64_t amount = 0;
  std::vector<std::uint32_t> left_out{};  ///< Append: messages that found no room; rising
  bool refuses = false;                   ///< their publishers are to be told; otherwise dropped
};

enum class Stage : std::uint8_t {
  active,   ///< it takes claims
  retired,  ///< it only settles those that it has
  lost,     ///< its liveness epoch has ended; a Leave with all claims taken as sent is due
  // No connection has these consumers: see Transfer.
  hands_over,    ///< QoS 2 claims of a persistent member that has gone, for its inbox
  dead_letters,  ///< for the queue of dead letters
  moves_back,    ///< dead letters, for the queues that they came from
};
constexpr bool is_transfer(Stage stage) { return stage >= Stage::hands_over; }

/// Leader only: the consumer is to hear of its claims from `from` on.
struct Claimed {
  std::string prefix;  ///< of the queue
  ConsumerId consumer;
  std::uint64_t from = 0;
};

/// An intent: the queue's route is to be changed. A Join needs none, because its loop adds the
/// route.
struct Reroute {
  enum class Change : std::uint8_t { declared, undeclared, ended };

  std::uint64_t intent = 0;  ///< also the new incarnation of the route
  std::string prefix;
  Change change = Change::ended;
};

/// Leader -> consumer: all its open claims from `from` up to below `to`. Claims are state, so a
/// consumer that finds a gap asks again.
struct Claims {
  ConsumerId consumer;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::uint64_t lowest = 0;  ///< all below it are settled, and that is committed
  std::uint64_t last = 0;    ///< the newest claim
  bool ordered = false;
  std::vector<std::uint64_t> numbers{};
  std::string messages{};  ///< one for each number, as in a block
};

/// Leader -> a loop of its own node: claims that no connection has. Repeated until they are
/// settled.
struct Transfer {
  std::string tenant;
  std::string queue;  ///< its id (names.h)
  Stage stage = Stage::hands_over;
  Member member;             ///< of hands_over
  std::string dead_letters;  ///< as in Settings
  Claims claims;
};

/// Messages of one queue, or of all queues of a tenant.
struct Counters {
  std::uint64_t appended = 0;
  std::uint64_t repeated = 0;  ///< came again, and were recognised
  std::uint64_t refused = 0;   ///< no room, and the publisher was told
  std::uint64_t dropped_full = 0;
  std::uint64_t returned = 0;  ///< were sent, and wait again
  // The ends of appended messages.
  std::uint64_t settled = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t dropped_oldest = 0;
  std::uint64_t dropped_expired = 0;  ///< by their own expiry, or by max_age_s
  std::uint64_t dropped_passed = 0;   ///< no connected member could have them
  std::uint64_t dropped_in_doubt = 0;
  std::uint64_t dropped_deliveries = 0;  ///< max_deliveries, without a queue of dead letters
  std::uint64_t dropped_purged = 0;
  std::uint64_t dropped_with_end = 0;
};
using Counter = std::uint64_t Counters::*;
/// In the order in which they are stored.
inline constexpr Counter kCounters[] = {
    &Counters::appended,       &Counters::repeated,         &Counters::refused,
    &Counters::dropped_full,   &Counters::returned,         &Counters::settled,
    &Counters::dead_letters,   &Counters::dropped_oldest,   &Counters::dropped_expired,
    &Counters::dropped_passed, &Counters::dropped_in_doubt, &Counters::dropped_deliveries,
    &Counters::dropped_purged, &Counters::dropped_with_end};

}  // namespace skald::queue
