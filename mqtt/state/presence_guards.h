// Safety checks for presence events (docs/guides/presence.md), numbered 600 to 609. A test build
// can switch each one off; see kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::presence {

#define SKALD_PRESENCE_GUARDS(X)                                                           \
  X(600, ForcedTold, "a takeover by force has both events", "I14")                         \
  X(601, EventsRepeated, "a new leader repeats the open events", "I14")                    \
  X(602, EventOnce, "an inbox drops an event that comes again", "I14")                     \
  X(603, EventAwaited, "an event is done when its receivers have it", "I14")               \
  X(604, StateEnds, "the retained state ends with its session", "I14")                     \
  X(605, OrderedByClient, "an ordered queue keeps the events of a client together", "I14") \
  X(607, NoConnackUntold, "no connection gets CONNACK without its events", "I14")          \
  X(608, EventLeased, "a node without a serve lease publishes no event", "I14")            \
  X(609, FencedCloses, "a connection closes also if an earlier one took its session", "I6")

SKALD_MAKE_GUARDS(SKALD_PRESENCE_GUARDS)

}  // namespace skald::presence
