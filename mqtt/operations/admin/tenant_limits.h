// Handles operators' requests to list or change the limits of tenants.
#pragma once

#include <functional>
#include <string>

#include "mqtt/broker/session/configured_limits.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/tenants.h"

namespace skald::admin {

/// Returns a function that gives the limits in force for a tenant's sessions. It is empty until the
/// node serves.
std::function<session::Limits(const std::string&)> session_limits(const Node& node);

/// Lists the limits and their usage. The answer is an Limits or an Refused.
Answer list_limits(const ListLimits& question, const Node& node);

struct LimitChange {
  config::TenantKey key{};
  std::int64_t before = 0;
  std::int64_t after = 0;
};
/// Fails unless the tenant may exist, the limit's name and value are valid, and its author has
/// seen the present one.
Result<LimitChange> change_of(const SetLimit& command, const Node& node);

}  // namespace skald::admin
