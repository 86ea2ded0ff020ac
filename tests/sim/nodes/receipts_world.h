// Sends direct messages to devices that come and go, repeats and cancels them, while nodes crash,
// freeze and are cut off, and ranges split.
//
// It checks each receipt that it ever sees against what the device has got: `acknowledged` only for
// what it has acknowledged, and "not sent" only for what it never gets. An id is sent once. Without
// faults, each ack shows in its receipt.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_receipts(const ShopOptions& options, bool loud);

}  // namespace skald::sim
