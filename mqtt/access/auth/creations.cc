#include "mqtt/access/auth/creations.h"

#include <utility>

#include "config/base/fields.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/listed_names.h"
#include "mqtt/access/auth/owners.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/cost.h"
#include "mqtt/access/records/state.h"

namespace skald::auth {
namespace {

constexpr Format kCreation{1, "creation of a tenant or user"};

/// This record changes with each tenant's, and is the prefix of their keys.
std::string newest_creation_key() { return creation_key(""); }

std::string added_users_key(std::string_view tenant) {
  return records::key_of(records::Kind::listed, records::kAddedUsers).append(tenant).append("/");
}

/// A record that cannot be read admits no signature.
Creation creation_in(std::string_view value) {
  Creation creation;
  return value.empty() || kCreation.read(value, creation) ? creation : Creation{UINT64_MAX};
}

}  // namespace

std::string creation_key(std::string_view tenant, std::string_view user) {
  if (user.empty()) return records::key_of(records::Kind::listed, "tenant/").append(tenant);
  return added_users_key(tenant).append(user);
}

Creation creation_of(const records::Table& table, std::string_view tenant, std::string_view user) {
  if (table.count(records::Kind::listed) == 0) return {};
  return creation_in(table.find(creation_key(tenant, user)));
}

std::string_view newest_creation(const records::Table& table) {
  return table.find(newest_creation_key());
}

void set_creation(const records::Table& table, std::string_view tenant, std::string_view user,
                  Creation creation, records::Changes& changes) {
  creation.version = records::version_of(table) + 1;
  changes.push_back({creation_key(tenant, user), kCreation.encode(kNoLevel, creation)});
  if (user.empty())
    changes.push_back({newest_creation_key(), changes.back().value + std::string(tenant)});
}

const char* why_outdated(const records::Table& table, const Identity& identity) {
  if (identity.signed_ms == kNotSigned) return nullptr;
  const Creation tenant = creation_of(table, identity.tenant);
  const bool is_excused =
      tenant.is_forgotten && (identity.signed_ms == 0 || identity.credential == kByCertificate);
  const bool is_before_tenant = identity.signed_ms < tenant.since_ms && !is_excused;
  if (!is_before_tenant &&
      identity.signed_ms >= creation_of(table, identity.tenant, identity.user).since_ms)
    return nullptr;
  if (identity.signed_ms == 0)
    return "the tenant or user was deleted and added again, so the token needs the claim iat";
  return is_before_tenant
             ? "the tenant was deleted and added again, and the token or certificate is dated "
               "before that; issue a new one, and do not backdate it"
             : "the user was deleted and added again, and the token or certificate is dated before "
               "that; issue a new one, or see `user delete --forget`";
}

records::Changes erase_accounts_of(const records::Table& table, std::string_view tenant,
                                   std::size_t most) {
  records::Changes changes;
  for (const std::string& prefix :
       {ban_key("client", tenant, ""), ban_key("user", tenant, ""), stored_user_key(tenant, ""),
        listed_user_key(tenant, ""), added_users_key(tenant)}) {
    table.scan(prefix, {}, [&](std::string_view name, auto) {
      if (changes.size() >= most) return false;
      const auto kind = static_cast<records::Kind>(prefix.front());
      const std::string key = records::key_of(kind, name);
      kind == records::Kind::user ? replace_user(table, key, "", changes)
                                  : changes.push_back({key});
      return true;
    });
  }
  // No generation is left to tell apart. But the keys must not admit the next tenant's users.
  scan_owners(table, std::string(tenant) + "/", {}, [&](std::string_view name, Owners& owners) {
    const std::uint64_t lister = owners.lister();
    owners.end_period(Owners::Standing::ended);
    if (lister == 0 && changes.size() < most)
      store_owners(table, name, {.retired = owners.retired}, changes);
    return changes.size() < most;
  });
  return changes;
}

TenantNames CreationWatch::take_ended(const records::Table& table) {
  TenantNames ended;
  const std::string prefix = newest_creation_key();
  if (table.find(prefix) == newest_) return ended;
  newest_ = table.find(prefix);
  table.scan(prefix, prefix + '\0', [&](std::string_view name, std::string_view value) {
    const std::string tenant(name.substr(prefix.size() - 1));
    const Creation now = creation_in(value);
    if (std::exchange(known_[tenant], now).version != now.version) ended.insert(tenant);
    return true;
  });
  return ended;
}

std::uint64_t CreationWatch::since_ms(std::string_view tenant) const {
  const auto found = known_.find(tenant);
  return found == known_.end() ? 0 : found->second.since_ms;
}

}  // namespace skald::auth
