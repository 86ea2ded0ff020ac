// The safety checks of gossip that a test build can switch off (config/base/guard.h). The numbers
// 461 to 479 and 931 to 939 are reserved for them. The simulation `members` tests them.
#pragma once

#include "config/base/guard.h"

namespace skald::gossip {

#define SKALD_GOSSIP_GUARDS(X)                                                              \
  X(461, OutdatedRefused, "a node on an old copy of its directory never votes", "outdated") \
  X(462, CountsWhileServing, "a directory counts only while its node serves", "outdated")   \
  X(463, HeardByOthers, "a node is alive while a live node hears it", "replacement")   \
  X(931, MutualIsNoWitness, "two nodes that outdate each other both go on", "P17")          \
  X(932, RefusedIsNoWitness, "a node that is refused for another reason stops none", "P17") \
  X(933, TwinIsNoWitness, "the clone of a connected node stops none", "P17")

SKALD_MAKE_GUARDS(SKALD_GOSSIP_GUARDS)

}  // namespace skald::gossip
