// Safety checks for streams, numbered 860 to 879. A test build can switch each one off; see
// kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::stream {

#define SKALD_STREAM_GUARDS(X)                                                                  \
  X(860, PositionAwaitsAcks, "a reader's position stays at what it has not acknowledged", "I9") \
  X(861, PositionBeforeDetach, "a reader's position is committed when it leaves", "I2")         \
  X(862, DroppedFetchedAgain, "what a stalled reader has dropped is fetched again", "I9")       \
  X(863, WaitingReadsWoken, "a reader at the end gets a new message at once", "liveness")

SKALD_MAKE_GUARDS(SKALD_STREAM_GUARDS)

}  // namespace skald::stream
