// Runs workers with failing handlers on a declared queue, and delayed messages, while nodes crash,
// freeze and are cut off.
//
// It checks that each job is done unless it is a bad one, that exactly the bad ones become dead
// letters, that retries pause, and that each delayed QoS 2 message comes once and not early.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_workers(const ShopOptions& options, bool loud);

}  // namespace skald::sim
