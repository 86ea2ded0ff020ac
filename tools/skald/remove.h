// `skald ctl remove`: starts the removal of a node, and waits until no range names it. The nodes go
// on with it if the command ends early.
#pragma once

#include "tools/skald/operator.h"

namespace skald::tools {

/// Only waits if the node is being removed already. Progress goes to standard error. Returns the
/// exit code: 0 when the node may be switched off.
int remove_and_wait(const Invocation& call, NodeId node);

}  // namespace skald::tools
