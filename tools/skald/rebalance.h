// `skald ctl rebalance`: carries out the client moves that balancers/rebalance.h plans. The nodes
// keep no state for it, so rebalancing stops when the command ends.
#pragma once

#include <cstdint>

#include "tools/skald/operator.h"

namespace skald::tools {

/// Evens out the connections among the ready nodes, moving `rate` clients a second. Returns the
/// exit code: 0 when the connections are even. A dry run only says how many it would close.
int rebalance(const Invocation& call, std::uint64_t rate, bool dry_run);

}  // namespace skald::tools
