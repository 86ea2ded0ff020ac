// Safety checks of the delivery channels. A test build can switch each one off, to prove that the
// simulator notices (see kv/raft/guards.h). They are numbered from 301, and tested in the
// simulator's `mqtt` world with three nodes.
#pragma once

#include "kv/raft/guards.h"

namespace skald::wire {

#define SKALD_DELIVERY_GUARDS(X)                                                        \
  X(301, HandedOutOnce, "a publication that comes again is not handed out again", "I2") \
  X(302, GapRefused, "a publication behind a gap is refused", "I1")                     \
  X(303, SentAgain, "what was lost with a connection is sent again", "I1")              \
  X(304, NewEpochNewChannel,                                                            \
    "a delivery channel begins anew with the liveness epoch of its sender", "I1")       \
  X(305, AckedBySessions, "only what was handed out is acknowledged", "I1")             \
  X(306, SilentLetGo, "nobody waits long for a node that says nothing", "liveness")

SKALD_MAKE_GUARDS(SKALD_DELIVERY_GUARDS)

}  // namespace skald::wire
