// The changes that operators have made to tenants' limits at run time.
//
// These changes override the configuration file, and stay in effect when it is reloaded. All
// functions here are pure.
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

/// The changed values, by tenant and limit.
using Changes = std::map<std::pair<std::string, config::TenantKey>, std::int64_t>;

/// Looks up a limit by name. For an unknown name, the error lists the supported limits.
Result<config::TenantKey> find_limit(std::string_view name);
/// Parses the value of a limit: a number, or "true" or "false" for a boolean one. An error lists
/// the valid values.
Result<std::int64_t> limit_value(config::TenantKey limit, std::string_view text);

/// Returns the name of the record that stores a changed limit (mqtt/access/records/table.h). The
/// record holds the new value as text.
std::string record_name(std::string_view tenant, std::string_view limit);
/// Parses the changes from their records. Skips limits and values that this release does not
/// understand.
Changes changes_in(const std::map<std::string, std::string>& records);

/// Applies `changes` to the configured options of each tenant. Adds an entry for any changed tenant
/// that the configuration does not list.
std::vector<config::TenantOptions> with_changes(std::vector<config::TenantOptions> tables,
                                                const Changes& changes);

/// MaxSessionExpirySeconds of each tenant that limits it.
using ExpiryLimits = std::map<std::string, std::uint32_t>;
ExpiryLimits expiry_limits_of(const std::vector<config::TenantOptions>& tables);

}  // namespace skald::tenant
