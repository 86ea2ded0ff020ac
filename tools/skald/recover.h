// `skald ctl recover`.
#pragma once

#include "tools/skald/operator.h"

namespace skald::tools {

/// Recovers the ranges that have lost their quorum. All surviving nodes must answer, because each
/// range continues from its most up-to-date replica.
int recover_ranges(const Invocation& call);

}  // namespace skald::tools
