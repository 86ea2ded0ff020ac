#include "mqtt/operations/admin/known_tenants.h"

#include <algorithm>

#include "config/keys.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::admin {

Status check_tenant_exists(const std::string& tenant, const Node& node) {
  const auto rules = node.rules();
  if (!rules) return Error{"this node does not serve yet"};
  if (is_tenant_deleted(tenant, node)) {
    return Error{"the tenant " + config::quoted(tenant) +
                 " is deleted; `tenant add` makes it again"};
  }
  if (tenant.empty() || tenant == auth::kDefaultTenant || node.readings_of(tenant) ||
      std::ranges::count(rules->options->tenants, tenant, &config::TenantOptions::name) > 0 ||
      node.users()->has_tenant(tenant))
    return {};
  return Error{"there is no tenant \"" + config::escaped(tenant) + "\"; `tenants` lists them"};
}

Status check_tenant_may_exist(const std::string& tenant, const Node& node) {
  const auto rules = node.rules();
  const bool may_come = rules && auth::is_tenant_name(tenant) && rules->users->has_vouchers();
  if (may_come && !is_tenant_deleted(tenant, node)) return {};
  return check_tenant_exists(tenant, node);
}

bool is_tenant_deleted(const std::string& tenant, const Node& node) {
  const auto rules = node.rules();
  return rules && auth::is_deleted_tenant(node.users()->tenant_state(tenant));
}

bool is_tenant_active(const std::string& tenant, const Node& node) {
  // Before the node serves, its records may lack the one that disables the tenant.
  if (!node.state().has_loops()) return false;
  const auto rules = node.rules();
  const auth::DirectoryRef users = node.users();
  return auth::AccountEditor(*users, *rules->options, node.level()).is_tenant_active(tenant);
}

}  // namespace skald::admin
