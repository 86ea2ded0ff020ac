// Safety checks for bulk deletion, numbered 660 to 669. A test build can switch each one off; see
// kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::cleanup {

#define SKALD_CLEANUP_GUARDS(X)                                                             \
  X(660, OfflineTested, "a bulk end tests the time offline as it is applied", "I1")         \
  X(661, EndedEvicted, "a bulk end closes the connection of its session", "P9")             \
  X(662, DeletedPurged, "the cluster purges a deleted tenant", "P9")                        \
  X(663, PurgedWhole, "a deleted tenant stays marked until a round finds nothing", "P9")    \
  X(664, PurgeFenced, "a late purge spares the next tenant of that name", "I1")             \
  X(665, ExpiryLimited, "a lowered limit of session expiry reaches offline sessions", "P9") \
  X(666, RemovedSinkUnfed, "the queue of a removed sink takes nothing new", "P9")           \
  X(667, LateRouteRefused, "a route that comes after the end of its session is refused", "P9")

SKALD_MAKE_GUARDS(SKALD_CLEANUP_GUARDS)

}  // namespace skald::cleanup
