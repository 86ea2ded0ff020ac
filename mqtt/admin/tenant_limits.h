// Handles operators' requests to list or change the limits of tenants.
#pragma once

#include <functional>
#include <string>

#include "mqtt/admin/node.h"
#include "mqtt/admin/operations/tenants.h"
#include "mqtt/session/configured_limits.h"

namespace skald::admin {

/// Returns a function that gives the limits in force for a tenant's sessions. It is empty until the
/// node serves.
std::function<session::Limits(const std::string&)> session_limits(const Node& node);

/// Lists the limits and their usage. The answer is an Limits or an Refused.
Answer list_limits(const ListLimits& question, const Node& node);

/// Checks that the tenant may exist, and that the limit's name and value are valid.
Status check_limit(const SetLimit& command, const Node& node);

}  // namespace skald::admin
