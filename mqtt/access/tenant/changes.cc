#include "mqtt/access/tenant/changes.h"

#include <algorithm>
#include <charconv>

#include "config/keys.h"

namespace skald::tenant {

using config::TenantKey;
using config::TenantOptions;
using config::TenantRow;

Result<TenantKey> find_limit(std::string_view name) {
  const std::span<const TenantRow> rows = config::tenant_rows();
  std::string all;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i].support != config::Support::honoured) continue;
    if (rows[i].name == name) return static_cast<TenantKey>(i);
    all.append(all.empty() ? "" : ", ").append(rows[i].name);
  }
  return Error{"there is no limit \"" + config::escaped(name) + "\"; there are: " + all};
}

Result<std::int64_t> limit_value(TenantKey limit, std::string_view text) {
  const TenantRow& row = config::tenant_rows()[static_cast<std::size_t>(limit)];
  if (row.boolean && (text == "true" || text == "false")) return std::int64_t{text == "true"};
  if (const std::int64_t named = row.value_of(text); named >= row.min && named <= row.max)
    return named;
  std::int64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  const bool is_number = error == std::errc() && stop == end && !text.empty();
  if (is_number && value >= row.min && value <= row.max) return value;
  return Error{std::string(row.name) + " must be " + row.allowed()};
}

std::string record_name(std::string_view tenant, std::string_view limit) {
  return std::string(tenant).append("/").append(limit);
}

Changes changes_in(const std::map<std::string, std::string>& records) {
  Changes changes;
  for (const auto& [name, text] : records) {
    const std::size_t slash = name.find('/');
    const Result<TenantKey> limit = find_limit(name.substr(slash + 1));
    if (!limit) continue;
    if (const auto value = limit_value(*limit, text))
      changes[{name.substr(0, slash), *limit}] = *value;
  }
  return changes;
}

std::vector<TenantOptions> with_changes(std::vector<TenantOptions> tables, const Changes& changes) {
  for (const auto& [key, value] : changes) {
    const auto& [tenant, limit] = key;
    auto table = std::ranges::lower_bound(tables, tenant, {}, &TenantOptions::name);
    if (table == tables.end() || table->name != tenant) {
      table = tables.insert(table, TenantOptions{tenant, config::TenantSettings()});
    }
    table->settings.set(limit, value);
  }
  return tables;
}

ExpiryLimits expiry_limits_of(const std::vector<config::TenantOptions>& tables) {
  ExpiryLimits limits;
  for (const config::TenantOptions& one : tables) {
    const std::int64_t most = one.settings.get(config::TenantKey::max_session_expiry_seconds);
    if (most < UINT32_MAX) limits[one.name] = static_cast<std::uint32_t>(most);
  }
  return limits;
}

}  // namespace skald::tenant
