// Mixes the features (Groce et al., "Swarm Testing"). Each seed switches on some of: a declared
// queue, a group, a stream, delays, a rule, receipts, rights, quotas, presence, and faults. One
// publish reaches all of them, three clients share all subscriptions, and settings change
// meanwhile.
//
// At the end, each acknowledged message must have reached each of its receivers, or their dead
// letters, also if the disks were full. Only two are owed less. A session or group may drop once an
// operator has set a total. A stream whose limits were lowered must keep what those allow, and give
// it to a new reader.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_mixed(const ShopOptions& options, bool loud);

}  // namespace skald::sim
