// Whether a tenant that an operator names is there.
//
// A node keeps the name and the stats of each tenant that has had a client, for good. So requests
// that a client of the node's own carries out must not invent tenants. Any thread.
#pragma once

#include <string>

#include "actors/node_state.h"
#include "config/base/result.h"

namespace skald::actors {

/// The tenant is the default one (also: empty), has a table or users, or this node has seen its
/// clients or data. The error lists known tenants.
Status check_tenant_exists(const std::string& tenant, const NodeState& node);

/// The same, or a token or an HTTP service may still name it: operators may prepare its limits and
/// retained messages.
Status check_tenant_may_exist(const std::string& tenant, const NodeState& node);

}  // namespace skald::actors
