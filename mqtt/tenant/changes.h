// Limits of tenants that operators have changed while the cluster runs.
//
// Pure. Changes lie over the configuration, so a reload of the configuration keeps them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::tenant {

/// Their values, by tenant and limit.
using Changes = std::map<std::pair<std::string, config::TenantKey>, std::int64_t>;

/// The limit of this name. The error lists all that have an effect.
Result<config::TenantKey> find_limit(std::string_view name);
/// A number, or "true" or "false" for a switch. The error says which values there are.
Result<std::int64_t> limit_value(config::TenantKey limit, std::string_view text);

/// The name of the record that holds a change (mqtt/records/table.h). Its value is text.
std::string record_name(std::string_view tenant, std::string_view limit);
/// From those records. Leaves out the limits and values that this release does not understand.
Changes changes_in(const std::map<std::string, std::string>& records);

/// The tables of the configuration with the changes over them, by name. A tenant without a table
/// gets one.
std::vector<config::TenantOptions> with_changes(std::vector<config::TenantOptions> tables,
                                                const Changes& changes);

}  // namespace skald::tenant
