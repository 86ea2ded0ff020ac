#include "mqtt/access/auth/identity.h"

#include <algorithm>
#include <utility>

namespace skald::auth {

namespace {

constexpr std::size_t kMaxTenantBytes = 64;
constexpr std::size_t kMaxUserBytes = 65'535;

/// The position of the `/` after the tenant; npos if the name has no tenant.
std::size_t end_of_tenant(std::string_view login) {
  const std::size_t slash = login.find('/');
  const std::size_t scheme = login.find("://");
  return scheme != std::string_view::npos && scheme + 1 == slash ? std::string_view::npos : slash;
}

}  // namespace

bool is_tenant_name(std::string_view name) {
  if (name.empty() || name.size() > kMaxTenantBytes) return false;
  if (name.front() == '-' || name.front() == '.') return false;
  return std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '.';
  });
}

Claims claims_of_login(std::string_view login) {
  const std::size_t slash = end_of_tenant(login);
  if (slash == std::string_view::npos) return {.user = std::string(login)};
  return {.tenant = std::string(login.substr(0, slash)),
          .user = std::string(login.substr(slash + 1))};
}

std::string spelled_out(std::string_view login) {
  if (end_of_tenant(login) != std::string_view::npos) return std::string(login);
  return std::string(kDefaultTenant).append("/").append(login);
}

Result<Identity> make_identity(Claims claims) {
  if (claims.tenant && !is_tenant_name(*claims.tenant)) {
    return Error{
        "the tenant must be 1 to 64 letters, digits, _, - or ., and must not begin with - or ."};
  }
  if (claims.user.empty() && claims.credential != kByService) {
    return Error{"the user name is empty"};
  }
  if (claims.user.size() > kMaxUserBytes || claims.user.contains('\0')) {
    return Error{"the user name is longer than MQTT allows, or holds a NUL byte"};
  }
  if (claims.user == kOwnMark || claims.user == kUnrestrictedUser) {
    return Error{"this user name is reserved for bridges and unrestricted listeners"};
  }
  return Identity{.tenant = claims.tenant.value_or(std::string(kDefaultTenant)),
                  .user = std::move(claims.user),
                  .credential = claims.credential,
                  .given = std::move(claims.rules),
                  .token = std::move(claims.token)};
}

IdentityRef with_listener_role(IdentityRef identity, std::string_view role) {
  if (role.empty()) return identity;
  const auto copy = std::make_shared<Identity>(*identity);
  copy->listener_role = role;
  return copy;
}

const GivenRulesRef& all_rights() {
  static const GivenRulesRef everything =
      std::make_shared<const GivenRules>(GivenRules{.sets = {RuleSet{.everything = true}}});
  return everything;
}

IdentityRef own_identity(ClientKind kind, std::string tenant, std::string user) {
  if (tenant.empty()) tenant = kDefaultTenant;
  if (kind != ClientKind::importer) user = kOwnMark;
  return std::make_shared<const Identity>(Identity{
      .tenant = std::move(tenant), .user = std::move(user), .given = all_rights(), .kind = kind});
}

Identity stored_identity(std::string_view tenant, std::string_view user) {
  return {.tenant = std::string(tenant),
          .user = std::string(user),
          .kind = user == kOwnMark ? ClientKind::bridge : ClientKind::network};
}

}  // namespace skald::auth
