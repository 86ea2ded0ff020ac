// Safety checks that tools/chaos switches off in real processes (config/base/guard.h), to prove
// that it detects the resulting faults. The simulator does not test them. The numbers 501 to 511
// are reserved for them. kv/raft/guards.h explains the format of the table.
#pragma once

#include "kv/raft/guards.h"

namespace skald::mqtt {

#define SKALD_PROCESS_GUARDS(X)                                                         \
  X(501, Fenced, "an operation of a connection that lost its session is refused", "I2") \
  X(502, WillTaken, "a will that was published is gone", "I8")                          \
  X(503, StoredOnce, "a retained publish that comes again is not stored again", "I4")

SKALD_MAKE_GUARDS(SKALD_PROCESS_GUARDS)

}  // namespace skald::mqtt
