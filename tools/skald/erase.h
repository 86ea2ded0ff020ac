// `skald ctl erase`, and the wait for the nodes' files. Both return the exit code.
#pragma once

#include "mqtt/operations/admin/operations/erasure.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Without `yes`, it counts first, and asks.
int erase_data(const admin::EraseData& command, bool waits, const Invocation& call);
/// Waits until all nodes that serve have rewritten their files, and names the others.
int wait_for_rewrites(const Invocation& call);

}  // namespace skald::tools
