// Safety checks of the node lifecycle, numbered 481 to 499 and from 901. A test build can switch
// each one off (config/base/guard.h), to prove that the simulator notices.
#pragma once

#include "config/base/guard.h"

namespace skald::node {

#define SKALD_NODE_GUARDS(X)                                                                  \
  X(481, RemovedNeverServes, "a removed node does not begin to serve", "removal")             \
  X(483, StopHandsOver, "a node that stops lets others lead first", "hand-over")              \
  X(484, StopGivesUp, "a stop does not wait for ever for commits", "liveness")                \
  X(485, UnreadyWithoutLease, "a node without a lease is not ready", "readiness")             \
  X(486, UnreadyWithoutLeaders, "nor is one whose inbox ranges have no leaders", "readiness") \
  X(487, LostLogNeverVotes, "a node whose log is damaged opens no store", "P13")              \
  X(924, ApartNeverServes, "a node that is outdated or ahead does not serve", "P17")          \
  X(491, SetClockRemembered, "a start allows for a wall clock that was set ahead", "I1")      \
  X(492, LateInDoubt, "a start never takes a time beyond the wall clock", "I1")               \
  X(901, LongGapIsOneDay, "a gap above 30 days without a witness counts as a day", "P17")     \
  X(902, WitnessCounts, "a long gap counts if the clocks of a majority agree", "P17")         \
  X(903, LowerMedian, "a cold start takes the lower median of the voters' clocks", "P17")     \
  X(904, NoGapFromUnset, "a gap from the stamp of an unset clock counts as nothing", "P17")   \
  X(905, NoGapFromBehind, "so does one from a clock that was over 30 days behind", "P17")     \
  X(906, RestOfGapStored, "the rest of a gap joins the stored difference", "P17")             \
  X(909, LagBindsVoters, "a gap that did not count binds a voter that missed the run", "P17")

SKALD_MAKE_GUARDS(SKALD_NODE_GUARDS)

}  // namespace skald::node
