// Decides which consumer gets which message. It runs at the end of each command that touches a
// queue, so claims need no commit of their own, and a new leader assigns nothing twice.
//
// Messages are assigned as long as any consumer has credit. Returned and parked messages come
// before new ones. Each goes to the consumer with the fewest open claims, round-robin on a tie.
//
// An ordered queue groups messages by a one-byte hash of their topic. Messages with the same hash
// are assigned in offset order, and to only one consumer at a time. A consumer does not wait
// for a message that it has passed, because other topics have the same hash.
#pragma once

#include <map>

#include "mqtt/queue/backlog.h"

namespace skald::queue {

using Consumers = std::map<ConsumerId, Consumer>;

/// If the next message of an ordered queue is blocked, at most this many later offsets are searched
/// for one that can be assigned.
inline constexpr std::size_t kLookAhead = 16'384;
/// The number of tries after which a message is delivered alone, if its last consumer disconnected
/// while holding it. This also applies to its last allowed try. It may be a poison message, and any
/// messages sent along with it would use up their tries, too.
inline constexpr std::uint32_t kAloneFrom = 3;

/// `level` is Step::level.
void assign(Header& header, Backlog& backlog, Consumers& consumers, std::uint32_t level);

/// Finds or creates the queue's internal consumer for `stage`, which is Stage::dead_letters or
/// Stage::moves_back. Such a consumer has no connection.
Consumer& own_consumer(Header& header, Consumers& consumers, Stage stage);

}  // namespace skald::queue
