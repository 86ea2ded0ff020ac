// `skald ctl rebalance`: the shell of balancers/rebalance.h. The nodes keep nothing of it, so it
// ends with the command.
#pragma once

#include <cstdint>

#include "tools/operator.h"

namespace skald::tools {

/// Among the nodes that are ready. `rate`: clients a second. Returns the exit code: 0 when the
/// connections are even.
int rebalance(const Invocation& call, std::uint64_t rate);

}  // namespace skald::tools
