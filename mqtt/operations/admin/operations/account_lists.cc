// Implements the read-only queries of accounts.h. Their answers never contain the hash of a
// password or token.
#include <map>

#include "config/api_token.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/operations/admin/operations/accounts.h"
#include "mqtt/operations/admin/operations/tenants.h"
#include "mqtt/operations/admin/operations/users.h"

namespace skald::admin {

namespace {

/// Builds one page of a list that is sorted by name. The page starts after the name
/// NamePage::after. Rows may come from both configuration files and stored records.
template <class Row>
class PageOfNames {
 public:
  explicit PageOfNames(NamePage page, bool deleted = false)
      : page_(std::move(page)), deleted_(deleted) {}

  /// Adds the row if it belongs on this page. Returns false if the page is full and the row sorts
  /// after its end. If two rows have the same name, the first is kept.
  bool add(Row row) {
    if constexpr (requires { row.source; }) {
      if ((row.source == "deleted") != deleted_) return true;
    }
    const std::string name = row.name;
    if (name <= page_.after || !name.starts_with(page_.prefix)) return true;
    rows_.emplace(name, std::move(row));
    if (rows_.size() <= rows_of(page_.limit)) return true;
    more_ = true;
    return rows_.extract(std::prev(rows_.end())).key() != name;
  }
  void add_stored(const Accounts& accounts, records::Kind kind, auto make_row) {
    accounts.users.records()->scan(records::key_of(kind, page_.prefix),
                                   records::key_of(kind, page_.after),
                                   [&](std::string_view name, std::string_view value) {
                                     return add(make_row(std::string(name), value));
                                   });
  }
  template <class Whole>
  Whole take() {
    std::vector<Row> rows;
    for (auto& [name, row] : rows_) rows.push_back(std::move(row));
    more_ |= end_page(rows, kRowsMax);
    return {std::move(rows), more_};
  }

 private:
  const NamePage page_;
  const bool deleted_;  // it lists the deleted names instead of the others
  std::map<std::string, Row> rows_;
  bool more_ = false;
};

Answer list_users(AccountPage question, const Accounts& accounts) {
  for (std::string* name : {&question.prefix, &question.after}) {
    if (!accounts.tenant.empty()) {
      const Status own = auth::confine_login(*name, accounts.tenant);
      if (!own) return Refused{own.error().message};
    }
    if (!name->empty()) *name = auth::spelled_out(*name);
  }
  PageOfNames<UserInfo> page(question, question.deleted);
  for (const auth::Account& one : accounts.users.accounts()) {
    page.add({one.identity->tenant + "/" + one.identity->user, "file", "password"});
  }
  page.add_stored(accounts, records::Kind::user, [&](std::string name, std::string_view value) {
    const auth::StoredUser user = auth::StoredUser::decode(value);
    if (user.is_deleted()) return UserInfo{std::move(name), "deleted", "none", true};
    const std::uint64_t old_end_ms = user.old_end_ms(accounts.wall);
    return UserInfo{std::move(name),
                    "stored",
                    user.credential().kind(),
                    user.disabled,
                    std::string(user.roles),
                    std::string(user.client_id),
                    {},
                    std::string(auth::certificate_in(user.fingerprint)),
                    old_end_ms > accounts.now_ms ? accounts.wall.of(old_end_ms) : 0};
  });
  Users found = page.take<Users>();
  for (UserInfo& one : found.users) {
    const auth::Claims names = auth::claims_of_login(one.name);
    const auth::Policy policy =
        accounts.users.policy_of(auth::stored_identity(*names.tenant, names.user));
    if (policy.by_default) one.default_roles = policy.roles;
  }
  return found;
}

Roles list_roles(const NamePage& question, const Accounts& accounts) {
  PageOfNames<RoleInfo> page(question);
  page.add_stored(accounts, records::Kind::role, [](std::string name, std::string_view rules) {
    return RoleInfo{std::move(name), std::string(rules)};
  });
  return page.take<Roles>();
}

Tenants list_tenants(const AccountPage& question, const Accounts& accounts) {
  PageOfNames<TenantInfo> page(question, question.deleted);
  if (const std::string& own = accounts.tenant; !own.empty()) {
    page.add({own, accounts.users.tenant_state(own).empty() ? "file" : "stored"});
    return page.take<Tenants>();
  }
  page.add_stored(accounts, records::Kind::tenant, [](std::string name, std::string_view state) {
    return TenantInfo{std::move(name), auth::is_deleted_tenant(state) ? "deleted" : "stored",
                      state != auth::kTenantEnabled, auth::awaits_purge(state)};
  });
  page.add({std::string(auth::kDefaultTenant), "file"});
  for (const config::TenantOptions& one : accounts.files.tenants) {
    if (one.is_of_file || accounts.users.tenant_state(one.name).empty())
      page.add({one.name, "file"});
  }
  for (const std::string& name : accounts.users.tenants_of_files()) page.add({name, "file"});
  return page.take<Tenants>();
}

Tokens list_tokens(const Accounts& accounts) {
  Tokens found;
  const auto add = [&](const config::ApiToken& token, const char* source, std::string_view role) {
    TokenInfo row{token.name, source, std::string(role), token.tenant};
    row.expires_ms = 1000 * token.expires_s;
    row.expired = token.has_expired(accounts.wall.of(accounts.now_ms));
    row.used_ms = records::noted(*accounts.users.records(), records::token_use_key(token.name));
    if (role == config::name_of(config::Role::publish) ||
        role == config::name_of(config::Role::send)) {
      for (const std::string& one : token.topics)
        row.topics.append(row.topics.empty() ? "" : ",").append(one);
    }
    found.tokens.push_back(std::move(row));
  };
  for (const std::string& entry : accounts.files.admin.tokens) {
    const Result<config::ApiToken> token = config::read_api_token(entry);
    if (token) add(*token, "file", config::name_of(token->role));
  }
  for (const auto& [name, value] : accounts.users.records()->all(records::Kind::token)) {
    if (const auto token = auth::restrictions_of(name, value))
      add(*token, "stored", value.substr(0, value.find(' ')));
  }
  return found;
}

Answer list_bans(const NamePage& question, const Accounts& accounts) {
  const std::optional<std::string> from = auth::from_base64(question.after);
  if (!from) return Refused{"`after` must be the `next` of the previous page"};
  Bans found;
  const auto add = [&](std::string_view name, std::string_view value) {
    const auth::Ban ban = auth::Ban::decode(value);
    if (!accounts.tenant.empty() && ban.tenant != accounts.tenant) return true;
    if (!ban.holds(accounts.now_ms) || !ban.name.starts_with(question.prefix)) return true;
    if (found.bans.size() == rows_of(question.limit)) {
      found.next = auth::base64(name, false);
      return false;
    }
    found.bans.push_back({std::string(ban.kind), std::string(ban.tenant), std::string(ban.name),
                          accounts.wall.of(ban.until_ms), std::string(ban.reason)});
    return true;
  };
  const std::string all = records::key_of(records::Kind::ban);
  accounts.users.records()->scan(all, all + *from, add);
  return found;
}

}  // namespace

std::optional<Answer> list_accounts(const Question& question, const Accounts& accounts) {
  if (const auto* one = question.get_if<ListUsers>()) return list_users(*one, accounts);
  if (const auto* one = question.get_if<ListRoles>()) return list_roles(*one, accounts);
  if (const auto* one = question.get_if<ListTenants>()) return list_tenants(*one, accounts);
  if (const auto* one = question.get_if<ListBans>()) return list_bans(*one, accounts);
  if (question.is<ListTokens>()) return list_tokens(accounts);
  return std::nullopt;
}

}  // namespace skald::admin
