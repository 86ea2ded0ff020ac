// The safety checks of gossip that a test build can switch off (config/base/guard.h). The numbers
// 461 to 479, 911 to 919 and 931 to 939 are reserved for them.
#pragma once

#include "config/base/guard.h"

namespace skald::gossip {

#define SKALD_GOSSIP_GUARDS(X)                                                                  \
  X(461, OutdatedRefused, "a node on an old copy of its directory never votes", "outdated")     \
  X(462, CountsWhileServing, "a directory counts only while its node serves", "outdated")       \
  X(463, HeardByOthers, "a node is alive while a live node hears it", "replacement")            \
  X(911, JumpHeld, "a jump of one node's clock is taken out before it stamps", "P17")           \
  X(912, JumpAwaitsVerdict, "a node that has stood still acts only with the right time", "P17") \
  X(913, SharedJumpCounts, "a jump that a majority shares counts", "P17")                       \
  X(914, MedianFollowed, "node time follows the lower median of the voters", "P17")             \
  X(915, DelayIsNoDrift, "the delays of the network do not slow the time down", "P17")          \
  X(916, NeverBelowStamp, "node time is never far below the newest stamp", "P17")               \
  X(917, LongJumpCut, "a jump of over 30 days without a witness counts as one day", "P17")      \
  X(918, OddWallNotShown, "a node with the odd wall clock shows the others' time", "P17")       \
  X(919, SplitVerdictWaits, "one slow clock does not decide how long a pause was", "P17")       \
  X(931, MutualIsNoWitness, "two nodes that outdate each other both go on", "P17")              \
  X(932, RefusedIsNoWitness, "a node that is refused for another reason stops none", "P17")     \
  X(933, TwinIsNoWitness, "the clone of a connected node stops none", "P17")                    \
  X(934, OutdatedCloneEnds, "an outdated clone never takes its original's place", "P17")

SKALD_MAKE_GUARDS(SKALD_GOSSIP_GUARDS)

}  // namespace skald::gossip
