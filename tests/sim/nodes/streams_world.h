// Runs writers and readers of a stream, while nodes crash, freeze and are cut off, ranges split and
// move, and retention erases.
//
// It checks that the stream has each acknowledged message, in order for each key, and that each
// reader gets all that is still kept. Nothing comes twice on one connection; without faults,
// nothing that a persistent reader has acknowledged comes again.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_streams(const ShopOptions& options, bool loud);

}  // namespace skald::sim
