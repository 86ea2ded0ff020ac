// The safety checks of gossip that a test build can switch off (config/base/guard.h). The numbers
// 461 to 479 are reserved for them. The simulation `members` tests them.
#pragma once

#include "config/base/guard.h"

namespace skald::gossip {

#define SKALD_GOSSIP_GUARDS(X)                                                              \
  X(461, OutdatedRefused, "a node on an old copy of its directory never votes", "outdated") \
  X(462, CountsWhileServing, "a directory counts only while its node serves", "outdated")   \
  X(463, HeardByOthers, "a node is alive while a live node hears it", "replacement")

SKALD_MAKE_GUARDS(SKALD_GOSSIP_GUARDS)

}  // namespace skald::gossip
