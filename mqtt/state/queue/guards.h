// Safety checks for queues, numbered 321 to 349. A test build can switch each one off; see
// kv/raft/guards.h.
#pragma once

#include "kv/raft/guards.h"

namespace skald::queue {

#define SKALD_QUEUE_GUARDS(X)                                                                   \
  X(321, SentReturn, "QoS 1 that a member has not acknowledged returns", "I9")                  \
  X(322, UnsentReturn, "QoS 2 that was never sent returns", "I9")                               \
  X(323, SentStays, "QoS 2 that may have been sent is not given again", "I2")                   \
  X(324, EpochEndsConsumers, "consumers end with their liveness epoch", "I9")                   \
  X(325, AppendOnce, "a publish that comes again is not appended again", "I2")                  \
  X(326, HandOverGoesOn, "QoS 2 claims of a persistent member reach its inbox", "I9")           \
  X(327, HandOverOnce, "a claim that is handed over again is known", "I2")                      \
  X(328, WithinCredit, "a consumer has no more claims than its credit", "I9")                   \
  X(329, OneHolder, "a topic of an ordered queue is open at one consumer", "I3")                \
  X(330, PassedStays, "a message does not return to a consumer that has passed it", "liveness") \
  X(331, SuspectAlone, "a message that ends its consumers is claimed alone", "I9")              \
  X(332, ResignedStays, "a Join that comes after its Resign is refused", "liveness")            \
  X(333, ClaimsTold, "a consumer hears of claims whose delivery was lost", "I9")                \
  X(334, AppendAwaited, "a publish is acked when its queues have it", "I9")                     \
  X(335, Admitted, "publishers wait for a group that is behind", "P8")                          \
  X(336, ClaimsLeased, "a node without a lease sends no claims", "I3")                          \
  X(337, AbsentCounts, "a passed message waits for an absent member", "I9")                     \
  X(338, PassedParked, "passed messages stop no others", "liveness")                            \
  X(339, PassedRemembered, "the passes of a member count while it is absent", "I1b")            \
  X(340, ParkedAdmitted, "no publisher waits for the messages of an absent member", "P8")       \
  X(341, RightsRejoin, "a member with new rights is offered passed messages again", "I9")       \
  X(342, PartialQueued, "QoS 0 is not lost at a member that may not read it", "I9")             \
  X(343, OnlyEvidenceCharged, "a job that was merely in flight is charged no try", "I9")        \
  X(344, RetryPaused, "a message that was charged a try waits", "I9")                           \
  X(345, PausedKeepsOrder, "an ordered queue holds a topic back behind a paused message", "I3") \
  X(346, AckAwaitedInTime, "a consumer that withholds an ack is closed", "liveness")            \
  X(347, ReleasedOnce, "a delayed message that is published again is known", "I2")              \
  X(348, ExpiredLeave, "expired messages leave a queue without consumers", "P9")                \
  X(349, OverdueLeave, "a message that expired while claimed leaves when it returns", "P9")

SKALD_MAKE_GUARDS(SKALD_QUEUE_GUARDS)

}  // namespace skald::queue
