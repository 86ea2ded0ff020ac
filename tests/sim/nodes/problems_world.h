// Checks P12 (docs/internals/design.md) on one node or a cluster.
//
// Under load, no node may list a problem, and during a rolling restart no error. Then faults come,
// one at a time. Within 60 s, each node that the fault spares must list it with its subject, and
// must not blame a sound node. When the fault is over, all lists must become empty, and the journal
// must tell of its start and its end.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_problems(const ShopOptions& options, bool loud);

}  // namespace skald::sim
