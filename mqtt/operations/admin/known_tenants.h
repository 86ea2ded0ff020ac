// Checks that the tenant named in an operator's request exists.
//
// The check keeps mistyped tenant names from staying forever. Some operator requests connect an
// internal client to the tenant, and a node never forgets a tenant that has had a client.
// Thread-safe.
#pragma once

#include <string>

#include "config/base/result.h"
#include "mqtt/operations/admin/node.h"

namespace skald::admin {

/// Succeeds if this node knows the tenant from its configuration, users, clients or data. The
/// default tenant (or an empty name) always exists, and a deleted one does not. The error names no
/// other tenant.
Status check_tenant_exists(const std::string& tenant, const Node& node);

/// Like check_tenant_exists(), but accepts any valid name if clients can log in by token or HTTP
/// service, because such logins can introduce new tenants. This lets operators set up a tenant's
/// limits and retained messages in advance.
Status check_tenant_may_exist(const std::string& tenant, const Node& node);

/// True from `tenant delete` until the tenant is added again or forgotten.
bool is_tenant_deleted(const std::string& tenant, const Node& node);

/// True if the tenant's API tokens may be used; see auth::AccountEditor::is_tenant_active().
bool is_tenant_active(const std::string& tenant, const Node& node);

}  // namespace skald::admin
