// The safety checks of the cluster and its balancers that a test build can switch off
// (config/base/guard.h). The numbers 431 to 459, 750 to 755 and 800 to 802 are reserved for them.
// The simulation `members` tests them.
#pragma once

#include "config/base/guard.h"

namespace skald::balancers {

#define SKALD_BALANCER_GUARDS(X)                                                                \
  X(431, AllSeedsAnswer, "a blank first seed founds only if all seeds answer", "one cluster")   \
  X(432, VotersAwaited, "a new cluster serves when its ranges survive a loss", "readiness")     \
  X(433, RemovalNeedsQuorum, "no node is removed while a range has no quorum", "removal")       \
  X(434, RemovalSpreads, "a removal travels with every introduction", "removal")                \
  X(435, PartsWhenEmpty, "a removed node is heard while a range names it", "removal")           \
  X(436, LeavesWhenEmpty, "a removed node serves until its ranges have moved", "removal")       \
  X(437, RefusalRemoves, "a node that is refused as removed says so", "removal")                \
  X(438, DrainNeedsRefuge, "a drain rests while no other node takes clients", "drain")          \
  X(439, SuccessorSeated, "a node that starts gets the seats of dead voters", "replacement")    \
  X(440, DeadAwaited, "a dead voter keeps its seat for a while", "replacement")                 \
  X(441, RedundantAsked, "a replica that no range names asks for proof", "left over")           \
  X(442, SuspectAwaited, "no seat moves while a node is neither heard nor dead", "replacement") \
  X(443, SlowDiskLeadsNothing, "a node with a slow disk hands its ranges over", "P8")           \
  X(444, SeatsAwaited, "a node is ready when it has its seats", "readiness")                    \
  X(445, CopiesAwaited, "a node is ready when its copies have caught up", "readiness")          \
  X(446, ReplacedRemoved, "the id that a node had before it lost its disk is removed",          \
    "left over")                                                                                \
  X(447, ThirdAwaited, "a third node is not ready while ranges have one voter", "readiness")    \
  X(448, SeatedAnew, "a node that begins anew gets the seats of dead voters", "replacement")    \
  X(449, EvensOut, "replicas move from the fullest node to the emptiest", "P10")                \
  X(450, MoveGoesOn, "a move goes on although its copy takes long", "P10")                      \
  X(451, MoveNeedsRoom, "no replica is evened out to a node without room for it", "P9")         \
  X(452, RangesForNodes, "there are two ranges for each node", "P10")                           \
  X(453, CountsRecorded, "a node's file changes no count of voters", "P5")                      \
  X(454, EdgeNeverVotes, "an edge node never votes", "edge")                                    \
  X(455, EdgeForgotten, "a dead edge node is forgotten", "edge")                                \
  X(456, ClientsLeaveFirst, "a removed node keeps its leases until its clients have left",      \
    "wills")                                                                                    \
  X(457, UnfitLast, "a node that cannot write is the last to get a seat", "removal")            \
  X(458, LinksCounted, "two voters without a direct link count as one", "readiness")            \
  X(459, DamagedNotCounted, "a damaged node counts for no may-stop", "P13")                     \
  X(750, ZonesSpread, "the voters of a range are spread over the zones", "zones")               \
  X(751, PermitNeedsQuorum, "a node rebuilds only if its ranges commit without it", "P13")      \
  X(752, PermitNeedsCopy, "a node rebuilds only if other copies are freshly verified", "P13")   \
  X(753, OnePermit, "one node rebuilds at a time", "P13")                                       \
  X(754, RebuildsRare, "a node rebuilds at most once a day", "P13")                             \
  X(755, BadDiskSheds, "a node with a bad disk sends its clients to the others", "P13")         \
  X(925, AheadNeverAsks, "a node that is ahead of its leader never asks for a permit", "P17")   \
  X(926, OneCopyAside, "data that is set aside is never replaced", "P17")                       \
  X(927, AsideNeedsRoom, "an outdated node rebuilds only with room for both copies", "P17")     \
  X(800, AllSupportLevel, "the level is raised only if all nodes support it", "levels")         \
  X(801, SilentMayBeOlder, "the level is not raised while a member is silent", "levels")        \
  X(802, OlderGivesUp, "a release below the level of its cluster ends", "levels")

SKALD_MAKE_GUARDS(SKALD_BALANCER_GUARDS)

}  // namespace skald::balancers
