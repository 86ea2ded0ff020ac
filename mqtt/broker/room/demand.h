// The one question for room, and its answer (StorageAccounts::admit()). Plain values.
#pragma once

#include <cstddef>
#include <cstdint>

#include "mqtt/broker/room/origin.h"
#include "mqtt/broker/room/refusal.h"
#include "mqtt/broker/room/reservation.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

/// The copies of one message that sessions, queues and the retained store would keep.
struct Demand {
  const mqtt::PublicationView& publication;
  OriginRules rules;
  bool retains = false;  ///< it replaces or clears the retained message of its topic
  std::size_t sessions = 0;
  std::size_t queues = 0;         ///< also streams
  std::uint64_t queue_bytes = 0;  ///< of the copies in all queues, with their envelopes
  tenant::Amount more{};          ///< long names and subscription ids of receivers; a receipt
  bool is_fleet = false;          ///< `sessions` is only the least number
  bool is_delayed = false;        ///< its queue is that of delayed messages
  /// An earlier connection was granted this, so only the end of the allowance stops it.
  bool is_resent = false;

  bool clears() const { return retains && publication.payload.empty(); }
};

struct Verdict {
  /// After the last three, judge again: later, or when the queues or all receivers have answered.
  enum class Step : std::uint8_t { admit, refuse, wait, ask_queues, ask_all };

  Step step = Step::admit;
  RefusalRef refusal{};  ///< for Step::refuse; for Step::ask_all, if a session says no

  static Verdict refuse(RefusalRef why) { return {Step::refuse, std::move(why)}; }
  bool admits() const { return step == Step::admit; }
};

/// How far sessions and queues may store a message. Their own limits apply besides.
struct Grant {
  enum class Kind : std::uint8_t {
    admitted,  ///< its publisher can no longer be refused, so a queue that refuses must take it
    stores,
    passes,  ///< only for receivers that are connected and keep up
    // The copies are dropped and counted:
    no_room,
    too_fast,
  };
  static constexpr tenant::Amount kAnyRoom{UINT64_MAX / 8, UINT64_MAX / 8};

  Kind kind = Kind::stores;
  /// False if a total of the tenant is reached. The copies are still sent, marked so, because only
  /// their receiver can tell a duplicate from a drop.
  bool sessions_fit = true;
  bool queues_fit = true;
  /// The tenant's room at the admission. Receivers take their shares of this, so that they do not
  /// drop a message because the room has gone since.
  tenant::Amount room = kAnyRoom;
  Reservation reservation{};

  bool drops() const { return kind >= Kind::no_room; }
  queue::Share session_share() const;
  /// True if a queue that holds so much is within its share.
  bool covers(queue::Kind of_queue, std::uint64_t bytes, std::uint64_t messages) const;
};

}  // namespace skald::broker
