// The rules for an API token that is confined to one tenant. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "config/sinks.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/identity.h"

namespace skald::auth {

/// Sets an empty `named` to `tenant`, and fails if it is another tenant. The error is the same
/// whether that tenant exists or not.
inline Status confine_tenant(std::string& named, const std::string& tenant) {
  if (named.empty()) named = tenant;
  if (named == tenant) return {};
  return Error{"this token is confined to the tenant \"" + tenant + "\""};
}

/// Turns "user" into "TENANT/user", and fails if `login` names another tenant.
inline Status confine_login(std::string& login, const std::string& tenant) {
  const Claims claims = claims_of_login(login);
  std::string named = claims.tenant.value_or(tenant);
  SKALD_RETURN_IF_ERROR(confine_tenant(named, tenant));
  login = tenant + "/" + claims.user;
  return {};
}

/// The sessions of own clients and the queues of sinks lie within a tenant, but belong to the
/// operator. A tenant's token cannot name them in a command, and its bulk commands pass them by.
inline bool is_operators_session(std::string_view id) { return id.starts_with(kOwnClientIds); }
inline bool is_operators_queue(std::string_view name) {
  return name.starts_with(config::kSinkQueue);
}

/// True if a token may take one of `most` places, of which `open` are taken, and `own` by its
/// tenant. One tenant gets at most half of the places, and never the last one. An empty `tenant`
/// means a token that is not confined.
constexpr bool has_place(std::string_view tenant, std::size_t own, std::size_t open,
                         std::size_t most) {
  return (tenant.empty() ? open : open + own + 1) < most;
}

/// Like has_place(), for a map of the open requests, whose values have a `tenant`.
bool has_place_for(std::string_view tenant, const auto& open, std::size_t most) {
  std::size_t own = 0;
  for (const auto& one : open) own += one.second.tenant == tenant ? 1 : 0;
  return has_place(tenant, own, open.size(), most);
}

}  // namespace skald::auth
