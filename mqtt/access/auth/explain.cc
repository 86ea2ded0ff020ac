#include "mqtt/access/auth/explain.h"

#include <algorithm>
#include <set>

#include "config/base/text.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/access/auth/role.h"

namespace skald::auth {

namespace {

std::string words_for(const Rights::Verdict& verdict, const Policy& policy,
                      const Identity& identity) {
  const std::string action(name_of(verdict.action));
  const std::string given = identity.lookup ? "its rows of the database" : "the acl of its login";
  if (const Rule* rule = verdict.rule) {
    return (rule->origin.empty() ? given : rule->origin) + (rule->deny ? ": deny " : ": allow ") +
           (rule->action.empty() ? action : std::string(rule->action)) + " " + rule->filter;
  }
  const std::string role = policy.by_default ? "the default role " : "the role ";
  if (verdict.allowed) return role + "all allows everything";
  return "no rule in " +
         (identity.given && (!identity.lookup || policy.by_default) ? given
          : policy.roles.empty() ? "the files"
                                 : role + std::string(policy.roles)) +
         " allows it to " + action;
}

/// The StoredUser::credential() of the user; empty if it is not stored.
Credential stored_credential(const Directory& users, std::string_view tenant,
                             std::string_view user) {
  return users.resolve(tenant, user).stored.value_or(StoredUser{}).credential();
}

IdentityRef identity_by(const Directory& users, const std::string& login, std::string_view by) {
  Claims claims = claims_of_login(login);
  const Credential own =
      stored_credential(users, claims.tenant.value_or(std::string(kDefaultTenant)), claims.user);
  if (by != "password" && by != own.kind()) {
    claims.credential = by == "certificate" ? kByCertificate
                        : by == "psk"       ? kByKey
                        : by == "token"     ? kByToken
                        : by == "database"  ? kByDatabase
                                            : kByService;
    return users.identify(std::move(claims));
  }
  if (const Account* account = users.by_login(login)) return account->identity;
  Result<Identity> identity = make_identity(std::move(claims));
  const bool is_stored = identity && find_user(*users.records(), identity->tenant, identity->user);
  return is_stored ? std::make_shared<const Identity>(std::move(*identity)) : nullptr;
}

}  // namespace

Explanation explain(const Directory& users, const Identity& identity, Action action,
                    std::string_view client_id, std::string_view topic) {
  const Policy policy = users.policy_of(identity);
  if (policy.why_none != nullptr) return {Decision::denied, policy.why_none};
  if (users.lacks_rows(identity))
    return {Decision::unknown, "the database decides; `login test` shows its rules"};
  const Rights rights(policy.sets, identity.user, client_id, 0, 0);
  const Rights::Verdict verdict = rights.check(action, topic);
  const std::string words = words_for(verdict, policy, identity);
  if (identity.credential == kByDatabase && !identity.lookup && policy.by_default)
    return {Decision::unknown, "unless its row has rights, which `login test` shows: " + words};
  const bool by_group = action == Action::subscribe && rights.denies_group(topic) != nullptr;
  if (users.has_rights_service() && !identity.given && !by_group)
    return {Decision::unknown,
            "the service at http_rights_url decides; if it answers ignore: " + words};
  return {verdict.allowed ? Decision::allowed : Decision::denied, words};
}

Result<IdentityRef> supposed_identity(const Directory& users,
                                      const std::vector<config::Listener>& listeners,
                                      const std::string& login, std::string_view by,
                                      std::uint64_t port) {
  IdentityRef identity = login == "-" ? users.anonymous() : nullptr;
  for (const std::string_view one :
       {"password", "certificate", "psk", "token", "service", "database"}) {
    if (!identity && (by.empty() || by == one)) identity = identity_by(users, login, one);
  }
  if (!identity) {
    return Error{by.empty()
                     ? "there is no such user; - stands for an anonymous client"
                     : "this user cannot log in that way: password, certificate, psk, token, "
                       "service or database"};
  }
  const std::string_view print =
      stored_credential(users, identity->tenant, identity->user).fingerprint;
  auto listener = std::ranges::find_if(listeners, [&](const config::Listener& one) {
    if (port != 0) return one.port == port;
    if (!one.tenant.empty() && one.tenant != identity->tenant) return false;
    if (identity->credential == 0 && !print.empty())
      return certificate_in(print).empty() ? one.access_tokens
                                           : one.user_from == config::UserFrom::fingerprint;
    const bool has_keys = one.user_from == config::UserFrom::psk_identity;
    if (has_keys || identity->credential == kByKey)
      return has_keys && identity->credential == kByKey;
    return one.anonymous != config::Anonymous::unrestricted &&
           (one.user_from != config::UserFrom::connect) == (identity->credential == kByCertificate);
  });
  if (listener == listeners.end() && port == 0) listener = listeners.begin();
  if (listener == listeners.end()) return Error{"no [[listener]] has this port"};
  if (!listener->tenant.empty() && listener->tenant != identity->tenant)
    return Error{"the listener is for another tenant"};
  if (listener->anonymous == config::Anonymous::unrestricted && users.unrestricted())
    return users.unrestricted();
  return with_listener_role(identity, listener->default_role);
}

std::string supposed_client_id(const Directory& users, const Identity& identity) {
  const std::optional<StoredUser> user = users.resolve(identity.tenant, identity.user).stored;
  if (user && !user->client_id.empty()) return std::string(user->client_id);
  for (const RuleSet* set : users.policy_of(identity).sets) {
    if (set->client_ids.empty()) continue;
    std::string id;
    for (const std::string& piece : pieces_of_pattern(set->client_ids.front(), identity.user))
      id += piece + "1";
    return id.substr(0, id.size() - 1);
  }
  return identity.user.empty() ? "anonymous" : identity.user;
}

std::string login_words(const Directory& users, const Identity& identity) {
  if (identity.user.empty()) return "as an anonymous client";
  const bool is_listed = users.by_user(identity.tenant, identity.user) != nullptr ||
                         find_user(*users.records(), identity.tenant, identity.user);
  const Credential own = stored_credential(users, identity.tenant, identity.user);
  if (!own.fingerprint.empty() &&
      (identity.credential == 0 || identity.credential == credential_of(own)))
    return std::string("by ") + own.kind();
  const std::string by = identity.credential == kByCertificate ? "by certificate"
                         : identity.credential == kByKey       ? "by pre-shared key"
                         : identity.credential == kByToken     ? "by token"
                         : identity.credential == kByService   ? "by service"
                         : identity.credential == kByDatabase  ? "by database"
                                                               : "by password";
  return by + (is_listed ? "" : ", as a name that is not among the users");
}

std::vector<std::string> rule_warnings(std::string_view text) {
  const RuleSet set = read_role("", text).value_or(RuleSet{});
  std::set<std::string> lines;
  for (const RuleList* list : {&set.publish, &set.subscribe, &set.receive}) {
    for (const Rule& rule : *list) {
      if (rule.filter.contains('*'))
        lines.insert("the * in " + rule.filter +
                     " is no wildcard; write + for one level, or # for the rest");
      const auto hides = [&rule](const Rule& one) {
        // A denial of several actions after an exception for one of them is meant so.
        const bool is_as_wide = one.action == "all" || one.action == rule.action;
        return &one < &rule && !one.literal && is_as_wide && covers(one.filter, rule.filter);
      };
      const auto [group, filter] = group_and_filter(rule.filter);
      if (rule.deny && list->first({filter, group}, hides) != nullptr)
        lines.insert("an earlier rule allows " + rule.filter + ", and the first match decides");
    }
  }
  for (const std::string typo : {"$username", "$clientid", "/{username}", "/{clientid}",
                                 " {username}", " {clientid}", "%U", "%C"}) {
    if (text.contains(typo))
      lines.insert(typo.substr(typo.find_first_not_of(" /")) +
                   " is no placeholder; write %u or %c");
  }
  return {lines.begin(), lines.end()};
}

std::vector<std::string> role_warnings(const Directory& users) {
  constexpr std::size_t kWarningsMax = 10;
  std::vector<std::string> lines;
  const records::Table& table = *users.records();
  const DefaultRoles& roles = users.default_roles();
  if ((table.count(records::Kind::role) > 0 || roles.has_rules) && !users.has_access_list() &&
      !roles.are_complete() && roles.others_in(table).empty() &&
      !(users.database() && users.database()->rights.is_set())) {
    lines.emplace_back(
        "a client without a role gets the default role all, and may do everything; set "
        "[auth] default_role = \"none\", or \"all\" if that is meant");
  }
  const std::string defaults = roles.joined();
  const std::vector<std::string_view> names = pieces_of(defaults, ',');
  for (const std::string_view name : std::set(names.begin(), names.end())) {
    if (users.policy_of_roles(name).why_none == nullptr) continue;
    lines.push_back("the default role " + std::string(name) +
                    " does not exist, so its clients are refused; `apply` or `role set` makes it");
  }
  table.scan(records::key_of(records::Kind::role), {},
             [&](std::string_view name, std::string_view text) {
               if (has_unknown_placeholder(text))
                 lines.push_back("the role " + std::string(name) +
                                 " has an unknown placeholder; set it again");
               return lines.size() < kWarningsMax;
             });
  return lines;
}

}  // namespace skald::auth
