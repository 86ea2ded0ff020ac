// Safety checks (guards) in the broker and its store services. A test build can switch each one off
// to prove that the tests notice; see kv/raft/guards.h. The broker uses the numbers 201 to 299, 421
// to 429, and 850 to 859. The last group has scripted tests. The others are tested in the
// simulator's world `mqtt`, with three nodes for guards 231 and above.
#pragma once

#include "kv/raft/guards.h"

namespace skald::broker {

#define SKALD_BROKER_GUARDS(X)                                                                    \
  X(201, AckStored, "a publish is acked when its inboxes have it", "I1")                          \
  X(202, SubackVisible, "SUBACK waits until every route is visible", "I1")                        \
  X(203, RetainFirst, "a retained publish is stored before it is matched", "I4")                  \
  X(204, BehindHeld, "a publish waits behind earlier ones of its session", "I3")                  \
  X(205, AcceptFirst, "a QoS 2 publish is accepted by its inbox before it is handed out", "I2")   \
  X(206, DetachLast, "a Detach waits for what the connection has published", "I2")                \
  X(207, TakeoverWaits, "CONNACK waits until the earlier connection is gone", "I6")               \
  X(208, EvictedClosed, "a connection that lost its session is closed", "I6")                     \
  X(209, InsertOnce, "an insert that may come again names its publish", "I2")                     \
  X(210, IntentAfterWill, "the intent of a will is done when its receivers have it", "I8")        \
  X(211, SubscribeBehindHeld, "SUBSCRIBE waits behind publishes that are being stored", "I4")     \
  X(212, FedNotLive, "what a new subscription is fed does not come live", "I4")                   \
  X(213, FeedGoesOn, "a session that comes back gets the rest of its retained messages", "I4")    \
  X(216, ChangesInOrder, "changes of one filter are carried out one after the other", "I7")       \
  X(218, EndedRoutesGo, "the routes of an ended session are removed", "liveness")                 \
  X(219, CleanHasNoWill, "DISCONNECT takes the will away", "I8")                                  \
  X(220, ReadAgain, "a read of a queue that failed is tried again", "liveness")                   \
  X(221, ReleaseCommitted, "PUBCOMP waits until the inbox has forgotten the id", "I2")            \
  X(222, ReceivedCommitted, "PUBREL waits until the inbox knows of the PUBREC", "I2")             \
  X(223, HandedOutTold, "the inbox hears which QoS 2 publishes are with their receivers", "I2")   \
  X(224, PublishersGoOn, "publishers that waited for a receiver go on", "liveness")               \
  X(225, FinishedTold, "the inbox hears what its client has finished", "I2")                      \
  X(226, AddedMeanwhile, "a second subscriber waits for a route that is being added", "I1")       \
  X(227, DropTold, "the inbox hears at once of a message that has expired unsent", "I3")          \
  X(231, NodesAwaited, "a publish is acked when other nodes have it", "I1")                       \
  X(232, EvictedElsewhere, "a connection of another node that lost its session closes", "I6")     \
  X(233, LostAsked, "what was asked over a connection that broke is asked again", "liveness")     \
  X(234, SilentEnds, "the liveness epoch of a node that is not heard any more ends", "I8")        \
  X(235, EndsRepeated, "a new leader repeats the ends of liveness epochs",                        \
    "ended liveness epochs")                                                                      \
  X(236, EndsDone, "a liveness epoch has ended when every range has said so",                     \
    "ended liveness epochs")                                                                      \
  X(237, SweptWhole, "the end of a liveness epoch is repeated until no route of it is left",      \
    "ended liveness epochs")                                                                      \
  X(238, EndedStops, "a node whose liveness epoch was ended acts for nobody", "I6")               \
  X(240, QueuesTold, "a session hears of messages whose delivery was lost", "I1")                 \
  X(241, EvictedAgain, "an eviction that was lost is repeated", "I6")                             \
  X(242, EndedUnheard, "what comes late from an ended liveness epoch is not handed out", "I2")    \
  X(243, KnownAgain, "a QoS 2 publish or a will that comes again by another node is known", "I2") \
  X(244, OldStays, "QoS 0 of a former leader does not follow that of a later one", "I3")          \
  X(245, WillLeased, "a node without a serve lease publishes no will", "I8")                      \
  X(246, EndedNotRefused, "what an ended liveness epoch could not retain is published again",     \
    "I4")                                                                                         \
  X(247, FramesLeased, "after a standstill, takeovers come before messages of other nodes", "I6") \
  X(248, EndedReadsNothing, "a liveness epoch that may have ended reads no queue", "I2")          \
  X(250, StateAgain, "the state of a session is asked of the next leader, too", "liveness")       \
  X(251, StopAwaitsChannels, "a stop waits for publishes to other nodes", "I1")                   \
  X(252, HeldAcrossNodes, "a receiver that is behind holds publishers of other nodes", "P8")      \
  X(253, HoldsLapse, "no publisher waits for a receiver whose node is gone", "liveness")          \
  X(254, KeptValueRepeated, "the retained value is repeated after a stale one", "I4")             \
  X(255, SubackLeased, "SUBACK waits for the lease of the retain range", "I4")                    \
  X(256, IntentsRepeated, "a new liveness epoch repeats the open intents", "I8")                  \
  X(257, AttachWindow, "the attach of a client that has given up is not sent", "P8")              \
  X(258, RouteTombstone, "a route that comes after its removal is refused", "I7")                 \
  X(259, OvertakenLeftOut, "a fed message does not follow a newer one", "I4")                     \
  X(260, LateAttach, "an attach that comes after a newer one is refused", "I7")                   \
  X(261, InputBeforeEnd, "packets that have waited count before the end of their connection",     \
    "I8")                                                                                         \
  X(850, GoodbyeAfterDetach, "a client with a will is sent away after its Detach", "I8")          \
  X(851, GoodbyeAfterWill, "a client that cannot cancel its will is sent away after it", "I8")    \
  X(852, WillHasItsTime, "a late will does not replace the message of a newer client", "I8")      \
  X(421, ClientsLeased, "a node without a lease serves no client", "I1")                          \
  X(424, UnleasedPinged, "a node without a lease answers pings", "P8")                            \
  X(422, UnleasedRefuses, "a node without a lease soon closes new clients", "liveness")           \
  X(423, UnleasedSendsAway, "a node that stays without a lease sends its clients away", "liveness")

SKALD_MAKE_GUARDS(SKALD_BROKER_GUARDS)

}  // namespace skald::broker
