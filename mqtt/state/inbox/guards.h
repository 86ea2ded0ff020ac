// Safety checks for sessions, numbered 350 to 359. A test build can switch each one
// off; see kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::inbox {

#define SKALD_INBOX_GUARDS(X)                                                                   \
  X(350, OfflineHeld, "a clean start does not end the session of another user", "I1")           \
  X(352, SentIsInDoubt, "a receipt never calls a message unsent that may have been sent", "I1") \
  X(353, IdSendsOnce, "a direct message with a repeated id is not sent", "I2")                  \
  X(354, UnsentTold, "a dropped message does not count as acknowledged", "I1")                  \
  X(355, ExpiredSwept, "expired messages leave an offline session", "P9")                       \
  X(356, SentOutlastsExpiry, "a message that may have been sent is not swept", "I1")            \
  X(357, ExpiredMakesRoom, "a full queue first drops any expired message", "P9")                \
  X(358, ExpiredHidden, "a returning client does not read its expired messages", "P9")          \
  X(359, HiddenNeverSent, "a hidden message never counts as sent", "I3")

SKALD_MAKE_GUARDS(SKALD_INBOX_GUARDS)

}  // namespace skald::inbox
