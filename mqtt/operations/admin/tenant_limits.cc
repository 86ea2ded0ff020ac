#include "mqtt/operations/admin/tenant_limits.h"

#include <algorithm>
#include <map>
#include <utility>

#include "config/keys.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {

namespace {

using config::TenantKey;
using config::TenantOptions;

using Tables = std::map<std::string, config::TenantSettings>;

Tables by_name(const std::vector<TenantOptions>& tenants) {
  Tables tables;
  for (const TenantOptions& one : tenants) tables.emplace(one.name, one.settings);
  return tables;
}

/// Returns the tenant's settings, or the defaults (the profile "home") if it has no configuration
/// section.
config::TenantSettings settings_of(const Tables& tables, const std::string& tenant) {
  const auto found = tables.find(tenant);
  return found == tables.end() ? config::TenantSettings() : found->second;
}

/// Usage summed over all nodes, for each limit that is counted.
using Used = std::map<TenantKey, std::uint64_t>;

Used used_by_all(const Node& node, const std::string& tenant) {
  Used used;
  for (const tenant::Usage::Limited& one : node.limited(tenant)) {
    if (one.tenant == tenant) used[one.total] = one.used_by_all;
  }
  // The usage of retained messages comes from the retain range. That range already counts them in
  // order to enforce their limits.
  if (const auto readings = node.readings_of(tenant)) {
    used[TenantKey::total_retain_topics] = readings->retained;
    used[TenantKey::total_retain_message_space_bytes] = readings->retained_bytes;
  }
  return used;
}

}  // namespace

std::function<session::Limits(const std::string&)> session_limits(const Node& node) {
  const auto rules = node.rules();
  if (!rules) return {};
  const tenant::Changes changes = tenant::changes_in(node.records()->all(records::Kind::limit));
  return [rules, in_force = by_name(tenant::with_changes(rules->options->tenants, changes))](
             const std::string& tenant) {
    return session::limits_of(rules->options->mqtt, settings_of(in_force, tenant));
  };
}

Answer list_limits(const ListLimits& question, const Node& node) {
  const auto rules = node.rules();
  if (!rules) return Refused{"this node does not serve yet"};
  if (!question.tenant.empty()) {
    const Status known = check_tenant_may_exist(question.tenant, node);
    if (!known) return Refused{known.error().message};
  }
  const tenant::Changes changes = tenant::changes_in(node.records()->all(records::Kind::limit));
  const Tables configured = by_name(rules->options->tenants);
  Tables in_force = by_name(tenant::with_changes(rules->options->tenants, changes));
  if (!question.tenant.empty()) {
    Tables one;
    one.emplace(question.tenant, settings_of(in_force, question.tenant));
    in_force = std::move(one);
  }
  const config::TenantSettings home;
  Limits found{.asked = node.id(), .limits = {}};
  for (const auto& [tenant, settings] : in_force) {
    const Used used = used_by_all(node, tenant);
    const config::TenantSettings before = settings_of(configured, tenant);
    for (std::size_t i = 0; i < config::kTenantKeys; ++i) {
      const config::TenantRow& row = config::tenant_rows()[i];
      const auto key = static_cast<TenantKey>(i);
      const bool changed = changes.contains({tenant, key});
      const bool is_set = changed || settings.get(key) != home.get(key);
      const bool is_asked = is_set || !question.tenant.empty();
      if (row.support != config::Support::honoured || !is_asked) continue;
      found.more = found.limits.size() == kRowsMax;
      if (found.more) return found;
      const auto use = used.find(key);
      found.limits.push_back({.tenant = tenant,
                              .name = std::string(row.name),
                              .value = static_cast<std::uint64_t>(settings.get(key)),
                              .configured = static_cast<std::uint64_t>(before.get(key)),
                              .changed = changed,
                              .counted = use != used.end(),
                              .used = use == used.end() ? 0 : use->second});
    }
  }
  return found;
}

Result<LimitChange> change_of(const SetLimit& command, const Node& node) {
  SKALD_RETURN_IF_ERROR(check_tenant_may_exist(command.tenant, node));
  const Result<TenantKey> limit = tenant::find_limit(command.name);
  SKALD_RETURN_IF_ERROR(limit);
  const auto options = node.rules()->options;
  const auto value_in = [&](const std::vector<TenantOptions>& tenants) {
    return settings_of(by_name(tenants), command.tenant).get(*limit);
  };
  const Result<std::int64_t> value = command.value.empty()
                                         ? value_in(options->tenants)
                                         : tenant::limit_value(*limit, command.value);
  SKALD_RETURN_IF_ERROR(value);
  const tenant::Changes changes = tenant::changes_in(node.records()->all(records::Kind::limit));
  const std::int64_t before = value_in(tenant::with_changes(options->tenants, changes));
  SKALD_RETURN_IF_ERROR(check_seen(command.seen, {{"value", std::to_string(before)}}));
  return LimitChange{*limit, before, *value};
}

}  // namespace skald::admin
