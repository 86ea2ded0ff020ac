// Handles operators' requests to list or change the limits of tenants.
//
// Used by the admin actor.
#pragma once

#include <functional>
#include <string>

#include "actors/state/node_state.h"
#include "mqtt/admin/operations/tenants.h"
#include "mqtt/session/configured_limits.h"

namespace skald::actors {

/// Returns a function that gives the limits in force for a tenant's sessions. It is empty until the
/// node serves.
std::function<session::Limits(const std::string&)> session_limits(const NodeState& node);

/// Lists the limits and their usage. The answer is an admin::Limits or an admin::Refused.
admin::Answer list_limits(const admin::ListLimits& question, NodeState& node);

/// Checks that the tenant may exist, and that the limit's name and value are valid.
Status check_limit(const admin::SetLimit& command, const NodeState& node);

}  // namespace skald::actors
