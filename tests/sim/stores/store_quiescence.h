// Checks that the ranges have settled: each has one leader, its replicas agree, and no removed
// replica remains.
#pragma once

#include <string>

#include "tests/sim/stores/store_checks.h"

namespace skald::sim {

/// Returns the range's leader, or null if there is none or it is paused.
StoreNode* leader_of(const StoreChecks::Nodes& nodes, RangeId range);
/// Returns false, and sets `why`, if a range in `latest` is not at rest yet.
bool ranges_at_rest(const StoreChecks::Nodes& nodes,
                    const std::map<RangeId, range::Descriptor>& latest, std::string& why);

}  // namespace skald::sim
