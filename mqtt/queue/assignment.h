// Decides which consumer gets which message. It runs at the end of each command that touches a
// queue, so claims need no commit of their own, and a new leader doubles nothing.
//
// While a message waits and a consumer has credit: returned messages first, then fresh ones, to the
// consumer with the fewest open claims; equals take turns. In an ordered queue, two messages with
// the same hash byte are never open at two consumers, and leave in the order of their offsets.
#pragma once

#include <map>

#include "mqtt/queue/backlog.h"

namespace skald::queue {

using Consumers = std::map<ConsumerId, Consumer>;

/// An ordered queue looks so many offsets beyond a message that has to wait.
inline constexpr std::size_t kLookAhead = 16'384;
/// From this return on, a message whose consumers keep ending is claimed alone, so that its
/// neighbours are not blamed. Earlier, if the next try is its last.
inline constexpr std::uint32_t kAloneFrom = 3;

void assign(Header& header, Backlog& backlog, Consumers& consumers);

/// The queue's own consumer for Stage::dead_letters or Stage::moves_back; made if there is none.
Consumer& own_consumer(Header& header, Consumers& consumers, Stage stage);

}  // namespace skald::queue
