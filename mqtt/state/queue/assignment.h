// Decides which consumer gets which message. It runs at the end of each command that touches a
// queue, so claims need no commit of their own, and a new leader assigns nothing twice.
//
// Messages are assigned as long as any consumer has credit. Returned and parked messages come
// before new ones. Each goes to the consumer with the fewest open claims, round-robin on a tie.
//
// An ordered queue groups messages by a one-byte hash of their topic. Messages with the same hash
// are assigned in offset order, and to only one consumer at a time. A consumer does not wait
// for a message that it has passed, because other topics have the same hash. A paused message holds
// back its hash.
//
// A suspect (retries.h) goes to a consumer that has had no message yet, if there is one, and alone.
#pragma once

#include <map>

#include "mqtt/state/queue/backlog.h"

namespace skald::queue {

using Consumers = std::map<ConsumerId, Consumer>;

/// If the next message of an ordered queue is blocked, at most this many later offsets are searched
/// for one that can be assigned.
inline constexpr std::size_t kLookAhead = 16'384;

/// The consumers of members that get messages.
enum class Served : std::uint8_t {
  all,
  /// Once a consumer has had a message, no other gets any until it is gone. So the messages of all
  /// topics keep their order, and nobody else changes a sink's state.
  one,
  none,
};

void assign(Header& header, Backlog& backlog, Consumers& consumers, Served served);

/// Takes the place of assign() in the queue of delayed messages: gives those that are due to the
/// consumer of Stage::releases, the earliest first, and each in its turn (due_order.h).
void assign_due(Header& header, Backlog& backlog, Consumers& consumers, std::uint64_t now_ms);
/// Requires: the message is not waiting.
void add_claim(Header& header, Consumer& consumer, Offset offset, std::uint8_t hash = 0);

/// Finds or creates the queue's internal consumer for `stage`: Stage::dead_letters, moves_back or
/// releases. Such a consumer has no connection.
Consumer& own_consumer(Header& header, Consumers& consumers, Stage stage);

}  // namespace skald::queue
