// Answers operators who ask for limits of tenants, or want to change one.
//
// Used by the admin actor.
#pragma once

#include "actors/admin/questions.h"
#include "actors/node_state.h"

namespace skald::actors {

/// Limits, or why there are none.
admin::Answer list_limits(const admin::ListLimits& question, NodeState& node);

/// The tenant may exist, and name and value fit a limit.
Status check_limit(const admin::SetLimit& command, const NodeState& node);

}  // namespace skald::actors
