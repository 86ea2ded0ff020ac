// Safety checks for the budgets, numbered 610 to 619, 639 to 659, and 668. A test build can switch
// each one off; see config/base/guard.h.
#pragma once

#include "config/base/guard.h"

namespace skald::budget {

#define SKALD_BUDGET_GUARDS(X)                                                            \
  X(610, LiveShare, "a tenant stops at its share of a budget", "P6")                      \
  X(611, HolderShare, "a session stops at its share of its tenant's room", "P6")          \
  X(612, Allowance, "a healthy subscriber of a full tenant gets its messages", "P9")      \
  X(613, PayloadOnce, "a payload that sessions share counts once", "P6")                  \
  X(614, ExcessApart, "a tenant's excess takes no room from the others", "P6")            \
  X(615, OutputCounted, "output that a client does not read counts for its tenant", "P6") \
  X(616, ConnectionShare, "a tenant stops at its share of the connections", "P6")         \
  X(617, AloneTakesAll, "the only tenant may use all connections", "P9")                  \
  X(618, UnplacedGiveWay, "sockets that are not logged in leave room for new ones", "P6") \
  X(619, NamesCharged, "a long name is charged with each of its records", "P6")           \
  X(639, RequestsCertain, "large filters fill no node between two of its reports", "P6")  \
  X(640, TenantShare, "a tenant stops at its share", "P6")                                \
  X(641, FullestNode, "the fullest working node limits all", "P9")                        \
  X(642, DrainedLeftOut, "a drained node limits nobody", "P9")                            \
  X(643, UnderWayCounts, "publishes that are under way count against the share", "P6")    \
  X(644, FullSessionRefuses, "a session stops at its share of its tenant's room", "P9")   \
  X(645, QueueShare, "a queue stops at its share of its tenant's room", "P9")             \
  X(646, PassesThrough, "a full tenant still reaches its healthy consumers", "P9")        \
  X(647, AbsentRefuses, "a full tenant stores nothing for absent sessions", "P6")         \
  X(648, RefusedFirst, "a full queue refuses a publish before anybody gets it", "I16")    \
  X(649, UnderWayTaken, "a queue takes the appends that were admitted", "I16")            \
  X(650, DropTold, "a publish that every receiver has dropped is refused", "P9")          \
  X(651, FeedCharged, "retained messages for a session need room", "P6")                  \
  X(652, FilterCharged, "subscriptions need room", "P6")                                  \
  X(653, SessionCharged, "new persistent sessions need room", "P6")                       \
  X(654, PresenceApart, "presence states use no part of the retained limit", "P9")        \
  X(655, AllLoopsCount, "a large publish needs room as if it came on all loops", "P6")    \
  X(656, WritesPaced, "a tenant writes no faster than its garbage can go", "P9")          \
  X(657, WillCharged, "wills for absent sessions and groups need room", "P6")             \
  X(658, ReservePaced, "a tenant writes into the reserve only slowly", "P9")              \
  X(659, RequestsPaced, "large wills, filters and clears keep a pace, too", "P9")         \
  X(668, AdmittedIsKept, "a session takes the messages that were admitted", "P1")

SKALD_MAKE_GUARDS(SKALD_BUDGET_GUARDS)

}  // namespace skald::budget
