// The memory and disk that a tenant is charged for its users and bans (mqtt/access/tenant/cost.h).
// Every node keeps these records in both. Pure.
#pragma once

#include <string_view>

#include "mqtt/access/records/command.h"
#include "mqtt/access/tenant/cost.h"

namespace skald::records {

/// Precedes "TENANT/USER" in the names of users' creations (mqtt/access/auth/creations.h).
inline constexpr std::string_view kAddedUsers = "added/";
/// The same for the records of owners (mqtt/access/auth/owners.h).
inline constexpr std::string_view kOwners = "owner/";

/// The tenant that pays for a record, as a part of one argument; empty for those of the operator.
inline std::string_view payer_of(std::string_view key, std::string_view value) {
  const auto first_of = [](std::string_view name) { return name.substr(0, name.find('/')); };
  const auto kind = static_cast<Kind>(key.front());
  key.remove_prefix(1);
  if (kind == Kind::user) return first_of(key);
  if (kind == Kind::fingerprint) return first_of(value);
  if (kind == Kind::ban && (key.starts_with('c') || key.starts_with('u')))
    return first_of(key.substr(1));
  if (kind == Kind::listed && key.starts_with(kAddedUsers))
    return first_of(key.substr(kAddedUsers.size()));
  return {};
}

/// An empty value is no record, and costs nothing.
inline tenant::Amount cost_of(std::string_view key, std::string_view value) {
  constexpr tenant::Amount kRecord{16, 12};
  return value.empty() ? tenant::Amount{}
                       : kRecord + tenant::kResidentByte * (key.size() + value.size());
}

/// By how much the changes would raise the cost of the table.
inline tenant::Amount growth_by(const Changes& changes, const Table& table) {
  tenant::Amount before, after;
  for (const Change& change : changes) {
    before += cost_of(change.key, table.find(change.key));
    after += cost_of(change.key, change.value);
  }
  return after - before;
}

}  // namespace skald::records
