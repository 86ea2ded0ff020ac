// The safety checks of a store that a test build can switch off (config/base/guard.h). The numbers
// 401 to 420, 620 to 628, 630 and 631 are reserved for them. The simulation `mqtt` tests them.
#pragma once

#include "kv/raft/guards.h"

namespace skald::host {

#define SKALD_HOST_GUARDS(X)                                                                   \
  X(401, WorkWakes, "a request ends idle mode", "latency")                                     \
  X(402, AwaitedAnswered, "an idle store answers at once when the sender waits", "latency")    \
  X(403, TicksMadeUp, "Raft counts the ticks that an idle store has left out", "liveness")     \
  X(404, LeaseHurries, "an idle store whose lease runs out asks for it at once", "liveness")   \
  X(405, DueInTime, "an idle store ticks when a will or an expiry is due", "latency")          \
  X(406, SilentGivenUp, "requests to a store that does not answer are asked again", "latency") \
  X(407, HandOverAsks, "a store that stops asks others to lead its ranges", "hand-over")       \
  X(408, HandOverWaits, "a hand-over lasts until the ranges have other leaders", "hand-over")  \
  X(409, HandOverEnds, "a hand-over ends though no other store takes the ranges", "liveness")  \
  X(410, PromisedSynced, "a write is lazy only if all open requests may be lost", "P1")        \
  X(411, DamagedYields, "a damaged node hands its ranges to sound voters", "P13")              \
  X(412, DamagedCampaignsLast, "a damaged node campaigns after the others", "P13")             \
  X(413, LogOutlivesData, "a store whose data is damaged still votes and acks", "P13")         \
  X(414, DamageReported, "damage that a read has met becomes known", "P13")                    \
  X(907, NoStampWithoutTime, "no leader stamps before its node's time is settled", "P17")      \
  X(908, IdleStamps, "an idle node stamps each hour", "P17")                                   \
  X(620, BallastGivenUp, "a write that the disk refuses gets room from the ballast", "P9")     \
  X(621, BallastKept, "another program that fills the disk gets none of the ballast", "P9")    \
  X(622, GarbageFits, "with little room, garbage is reclaimed sooner", "P9")                   \
  X(623, PinnedAgain, "garbage that a snapshot has kept is compacted after its end", "P9")     \
  X(624, HeldLogFits, "the log that is held for followers fits into the free room", "P9")      \
  X(625, OldLogFits, "a replica takes no backlog of log that it has no room for", "P9")        \
  X(626, SnapshotFits, "a replica takes no snapshot that it has no room for", "P9")            \
  X(627, ReserveStandsIn, "a node's own garbage stops no tenant that holds little", "P9")      \
  X(628, SnapshotSizeFirst, "a snapshot that is too large does not begin", "P9")               \
  X(630, SnapshotLeavesRoom, "in the reserve, a snapshot leaves room to compact it", "P9")     \
  X(631, BacklogDelays, "writes wait for compactions that would run out of room", "P9")        \
  X(923, ApartNeverAcks, "a node that is outdated or ahead neither votes nor acks", "P17")

SKALD_MAKE_GUARDS(SKALD_HOST_GUARDS)

}  // namespace skald::host
