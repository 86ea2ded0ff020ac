// Implements plan_of() of accounts.h.
#include <absl/strings/str_join.h>

#include "config/base/text.h"
#include "mqtt/access/auth/absence.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/operations/admin/operations/accounts.h"

namespace skald::admin {
namespace {

using Object = std::optional<Values>;

void set_unless_empty(Values& values, const char* key, std::string_view text) {
  if (!text.empty()) values[key] = config::quoted(text);
}

std::string utc_text(std::uint64_t wall_ms) { return time_text(wall_ms) + " UTC"; }

Object user_in(std::string_view record, const Accounts& accounts) {
  const auth::StoredUser user = auth::StoredUser::decode(record);
  if (user.is_deleted()) return std::nullopt;
  Values values{{"login", user.credential().kind()},
                {"disabled", user.disabled ? "true" : "false"}};
  set_unless_empty(values, "roles", user.roles);
  set_unless_empty(values, "client_id", user.client_id);
  set_unless_empty(values, "certificate", auth::certificate_in(user.fingerprint));
  if (const auto shown = auth::certificate_in(user.fingerprint); !user.fingerprint.ends_with(shown))
    values["only_own_listeners"] = "true";
  if (const std::uint64_t end_ms = user.old_end_ms(accounts.wall); end_ms > accounts.now_ms) {
    values["old_login_until"] = utc_text(accounts.wall.of(end_ms));
    if (user.keeps_old_until_end) values["until_end"] = "true";
  }
  return values;
}

/// True for a --keep-old that displaces a login which --until-end has promised to keep.
bool cuts_old_login_short(std::string_view before, std::string_view after, const Accounts& now) {
  const auto old = auth::StoredUser::decode(before), next = auth::StoredUser::decode(after);
  return old.keeps_old_until_end && old.old_end_ms(now.wall) > now.now_ms &&
         next.old_until_ms > now.now_ms && next.old.text() != old.old.text();
}

Object role_in(std::string_view record) {
  std::vector<std::string> rules;
  for (const std::string_view rule : pieces_of(record, '\n')) rules.push_back(config::quoted(rule));
  return Values{{"rules", "[" + absl::StrJoin(rules, ", ") + "]"}};
}

Object token_in(const std::string& name, std::string_view record) {
  Values values{{"role", std::string(record.substr(0, record.find(' ')))}};
  const Result<config::ApiToken> token = auth::restrictions_of(name, record);
  if (!token) return values;
  set_unless_empty(values, "tenant", token->tenant);
  if (const std::string topics = absl::StrJoin(token->topics, ","); topics != "#")
    set_unless_empty(values, "topics", topics);
  if (token->expires_s != 0) values["expires"] = utc_text(1000 * token->expires_s);
  return values;
}

/// A ban that has ended is none, so its removal beside another command is no effect.
Object ban_in(std::string_view record, const Accounts& accounts, Difference& effect) {
  const auth::Ban ban = auth::Ban::decode(record);
  if (!ban.holds(accounts.now_ms)) return std::nullopt;
  effect.tenant = ban.tenant;
  effect.name = ban.name;
  Values values{{"kind", std::string(ban.kind)}};
  set_unless_empty(values, "reason", ban.reason);
  if (ban.until_ms != 0) values["until"] = utc_text(accounts.wall.of(ban.until_ms));
  return values;
}

/// Also names the object in `effect`. Records that only serve others, such as indexes, are none.
Object object_in(std::string_view key, std::string_view record, const Accounts& accounts,
                 Difference& effect) {
  if (record.empty()) return std::nullopt;
  const std::string name(key.substr(1));
  const auto call_it = [&](const char* kind, bool has_tenant = false) {
    const std::size_t slash = has_tenant ? name.find('/') : name.npos;
    effect = {kind, has_tenant ? name.substr(0, slash) : "", name.substr(slash + 1), {}};
  };
  switch (static_cast<records::Kind>(key.front())) {
    case records::Kind::user:
      call_it("user", true);
      return user_in(record, accounts);
    case records::Kind::role:
      call_it("role");
      return role_in(record);
    case records::Kind::tenant:
      call_it("tenant");
      if (auth::is_deleted_tenant(record)) return std::nullopt;
      return Values{{"disabled", record == auth::kTenantEnabled ? "false" : "true"}};
    case records::Kind::token:
      call_it("token");
      return token_in(name, record);
    case records::Kind::ban:
      effect.kind = "ban";
      return ban_in(record, accounts, effect);
    case records::Kind::limit:
      call_it("limit", true);
      return Values{{"value", std::string(record)}};
    default:
      return std::nullopt;
  }
}

/// Adds what a change of a record of owners does to the things that are held.
void plan_owners(const records::Change& change, const auth::Directory& users, Differences& plan) {
  const records::Table& table = *users.records();
  const std::string name = change.key.substr(auth::owners_key("").size());
  if (name.empty()) return;
  records::Table changed;
  changed.set(change.key, change.value);
  const auth::Owners before = auth::owners_of(table, name), after = auth::owners_of(changed, name);
  const auto held = std::ranges::find(before.periods, auth::Owners::Standing::held,
                                      &auth::Owners::Period::standing);
  const bool is_decided = held != before.periods.end() && !after.holds();
  if (!is_decided && before.retired.size() <= after.retired.size()) return;
  const bool ends = is_decided && after.standing(auth::with_source(held->end - 1, {}), {}) ==
                                      auth::Owners::Standing::ended;
  const auth::Owner owner = auth::Owner::of_name(name);
  plan.differences.push_back(
      {"user", std::string(owner.tenant), std::string(owner.user), ends ? "disown" : "adopt"});
  if (ends) plan.differences.back().loss = "erases the sessions and messages that it has left";
  if (!ends && auth::is_taken(users, owner, before))
    plan.differences.back().loss = "gives what it has left to the present user of the name";
  plan.needs_yes |= ends;
}

bool shortens_ban(std::string_view before, std::string_view after) {
  const auto end_of = [](std::string_view record) {
    return auth::Ban::decode(record).until_ms - 1;
  };
  return end_of(after) < end_of(before);  // 0 means never, and wraps
}

/// True if no other token may operate all tenants, and this one may.
bool is_last_operator(const std::string& name, const Accounts& accounts) {
  std::vector<TokenInfo> all = list_accounts(ListTokens{}, accounts)->get<Tokens>().tokens;
  std::erase_if(all, [](const TokenInfo& one) {
    return one.role != "operate" || !one.tenant.empty() || one.expired;
  });
  return all.size() == 1 && all.front().name == name;
}

}  // namespace

Differences plan_of(const records::Changes& changes, const Accounts& accounts) {
  Differences plan;
  // A deletion says by itself that it ends an owner.
  const bool changes_user = std::ranges::any_of(changes, [](const records::Change& one) {
    return one.key.starts_with(records::key_of(records::Kind::user));
  });
  for (const records::Change& change : changes) {
    if (!changes_user && change.key.starts_with(auth::owners_key("")))
      plan_owners(change, accounts.users, plan);
    const std::string_view old = accounts.users.records()->find(change.key);
    Difference effect;
    const Object before = object_in(change.key, old, accounts, effect);
    const Object after = object_in(change.key, change.value, accounts, effect);
    bool differs = compare(before, after, effect);
    const auto secret_in = [](std::string_view record) {
      return auth::StoredUser::decode(record).credential().text();
    };
    if (effect.kind == "user" && before && after && secret_in(old) != secret_in(change.value)) {
      effect.keys.emplace_back("credential = a new one");
      differs = true;
      if (cuts_old_login_short(old, change.value, accounts)) {
        effect.loss = "ends its older login at once, and closes the clients that still use that";
        plan.needs_yes = true;
      }
    }
    const bool shortens =
        effect.kind == "ban" && before && after && shortens_ban(old, change.value);
    if (shortens ||
        (effect.kind == "token" && differs && is_last_operator(effect.name, accounts))) {
      effect.loss = shortens ? "ends the present ban earlier"
                             : "leaves the page and the HTTP API without a token that may operate";
      plan.needs_yes = true;
    }
    // A deleted user or tenant leaves a record, which `--forget` erases.
    if (!before && !after && (effect.kind == "user" || effect.kind == "tenant")) {
      effect.action = change.value.empty() ? "forget" : "delete";
      differs = old != change.value;
    }
    if (differs) plan.differences.push_back(std::move(effect));
  }
  // Among many names, the operator may overlook one that somebody else has now.
  plan.needs_yes |= plan.differences.size() > 1 &&
                    std::ranges::any_of(plan.differences, [](const Difference& one) {
                      return one.action == "adopt" && !one.loss.empty();
                    });
  return plan;
}

}  // namespace skald::admin
