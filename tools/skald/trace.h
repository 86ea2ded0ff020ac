// The `trace` command of `skald ctl` and `skald console`. It shows the live events of a client or a
// topic from all nodes.
#pragma once

#include <cstdint>

#include "mqtt/operations/admin/operations/topics.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Prints trace lines until Ctrl-C is pressed or `seconds` have passed. Returns the exit code.
int run_trace(admin::ReadTrace question, std::uint64_t seconds, const Invocation& call);

}  // namespace skald::tools
