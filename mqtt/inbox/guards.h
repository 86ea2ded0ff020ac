// Safety checks for the owners of sessions, numbered 350 to 359. A test build can switch each one
// off; see kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::inbox {

#define SKALD_INBOX_GUARDS(X)                                                         \
  X(350, OfflineHeld, "a clean start does not end the session of another user", "I1") \
  X(351, OwnerAsked, "at level 1, a clean start first asks who owns the session", "I1")

SKALD_MAKE_GUARDS(SKALD_INBOX_GUARDS)

}  // namespace skald::inbox
