// The safety checks of a store that a test build can switch off (config/base/guard.h). The numbers
// 401 to 420 are reserved for them. The simulation `mqtt` tests them.
#pragma once

#include "kv/raft/guards.h"

namespace skald::host {

#define SKALD_HOST_GUARDS(X)                                                                   \
  X(401, WorkWakes, "a request ends idle mode", "latency")                                     \
  X(402, AwaitedAnswered, "an idle store answers at once when the sender waits", "latency")    \
  X(403, TicksMadeUp, "Raft counts the ticks that an idle store has left out", "liveness")     \
  X(404, LeaseHurries, "an idle store whose lease runs out asks for it at once", "liveness")   \
  X(405, DueInTime, "an idle store ticks when a will or an expiry is due", "latency")          \
  X(406, SilentGivenUp, "requests to a store that does not answer are asked again", "latency") \
  X(407, HandOverAsks, "a store that stops asks others to lead its ranges", "hand-over")       \
  X(408, HandOverWaits, "a hand-over lasts until the ranges have other leaders", "hand-over")  \
  X(409, HandOverEnds, "a hand-over ends though no other store takes the ranges", "liveness")

SKALD_MAKE_GUARDS(SKALD_HOST_GUARDS)

}  // namespace skald::host
