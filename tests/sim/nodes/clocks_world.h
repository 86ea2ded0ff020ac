// Lets 1, 3 or 5 nodes live through outages of seconds or years, while one machine's clocks are
// wrong, step and drift. It checks P17: when things end (lifetimes.h), that all nodes go on to
// serve, and that a problem names the clock.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

/// The seed draws the number of nodes, unless `options` has more than one.
Outcome run_clocks(const ShopOptions& options, bool loud);

}  // namespace skald::sim
