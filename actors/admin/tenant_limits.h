// Handles operators' requests to list or change the limits of tenants.
//
// Used by the admin actor.
#pragma once

#include "actors/operations/tenants.h"
#include "actors/state/node_state.h"

namespace skald::actors {

/// Lists the limits and their usage. The answer is an admin::Limits or an admin::Refused.
admin::Answer list_limits(const admin::ListLimits& question, NodeState& node);

/// Checks that the tenant may exist, and that the limit's name and value are valid.
Status check_limit(const admin::SetLimit& command, const NodeState& node);

}  // namespace skald::actors
