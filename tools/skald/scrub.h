// `skald ctl scrub`: orders a scrub, and waits for the results of all nodes.
#pragma once

#include "tools/skald/operator.h"

namespace skald::tools {

/// Returns the exit code, which is 0 only if all nodes are sound, and all copies are equal.
int scrub_and_wait(const Invocation& call);

}  // namespace skald::tools
