#include "mqtt/access/auth/lookup_verdict.h"

#include <utility>

namespace skald::auth {

Lookup lookup_of_login(const Directory& directory, const codec::Connect& connect,
                       std::string address) {
  const bool compares = directory.database()->login.has(config::Query::password);
  return {.database = directory.database(),
          .logs_in = true,
          .user_name = connect.user_name.value_or(""),
          .client_id = connect.client_id,
          .address = std::move(address),
          .password = compares ? connect.password.value_or("") : ""};
}

Lookup lookup_of_rights(const Directory& directory, const Identity& who, std::string client_id,
                        std::string address) {
  return {.database = directory.database(),
          .user_name = who.tenant == kDefaultTenant ? who.user : who.tenant + "/" + who.user,
          .client_id = std::move(client_id),
          .address = std::move(address)};
}

ConnectVerdict verdict_on_lookup(const Directory& directory, const Identity* known, Lookup lookup,
                                 const LookupResult& found) {
  using codec::ReasonCode;
  const auto refused = [](const char* why) {
    return ConnectVerdict{ReasonCode::not_authorized, nullptr, why};
  };
  const auto revoked = [&](const char* why) {
    ConnectVerdict verdict = refused(why);
    if (known) verdict.identity = with_lookup(*known, lookup, std::make_shared<const GivenRules>());
    return verdict;
  };
  if (found.outcome == LookupResult::no_user)
    return revoked("its row is gone, or has no valid password");
  if (!found.is_answered())
    return {ReasonCode::server_unavailable, nullptr, "the database or one of its queries fails"};
  if (!found.has_valid_rights) return revoked("one of its rows of rights is invalid");
  const IdentityRef of_row = lookup.logs_in ? directory.identify(found.claims) : nullptr;
  if (lookup.logs_in) {
    if (!of_row) return revoked("the tenant or user of its row is not a valid name");
    if (directory.resolve(of_row->tenant, of_row->user).hides_row)
      return refused("its row has the name of a user of the files, or of a stored user");
    if (known != nullptr && (known->tenant != of_row->tenant || known->user != of_row->user ||
                             (lookup.owner_id != 0 && lookup.owner_id != found.owner_id)))
      return revoked("the user has changed");
    if (known != nullptr && found.has_new_password) {
      // Rights that cannot be read stay as they were. But sql_rights is not run for a superuser.
      const std::string_view failed = found.key;
      if (failed == "sql_rights" && known->given == all_rights())
        return revoked("the user has changed");
      return {ReasonCode::not_authorized,
              with_lookup(*known, lookup, failed.empty() ? found.claims.rules : known->given),
              "the user has changed"};
    }
  }
  lookup.hash_digest = found.hash_digest;
  lookup.owner_id = found.owner_id;
  return {ReasonCode::success,
          with_lookup(known != nullptr ? *known : *of_row, std::move(lookup), found.claims.rules)};
}

IdentityRef with_lookup(const Identity& identity, Lookup lookup, GivenRulesRef rules) {
  const auto copy = std::make_shared<Identity>(identity);
  // Equal rules stay the same object, so that the client's compiled rights remain valid.
  if (!rules || !copy->given || *rules != *copy->given) copy->given = std::move(rules);
  copy->lookup = std::make_shared<const Lookup>(std::move(lookup));
  return copy;
}

}  // namespace skald::auth
