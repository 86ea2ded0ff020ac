#include "mqtt/auth/directory.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"

namespace skald::auth {

namespace {

constexpr std::size_t kMaxWarnings = 20;

std::string user_key(std::string_view tenant, std::string_view user) {
  std::string key(tenant);
  key.push_back('\0');
  return key.append(user);
}

/// FNV-1a: gives the same result on every platform. Nothing here is secret from the operator.
std::uint64_t hash_of(std::string_view text, std::uint64_t seed) {
  std::uint64_t hash = 0xcbf29ce484222325ULL ^ seed;
  for (const char c : text) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  }
  return hash ^ (hash >> 32);
}

bool is_vouched(std::uint64_t credential) {
  return credential == kByCertificate || credential == kByToken || credential == kByService;
}

}  // namespace

Result<IdentityRef> make_identity(std::string_view login, std::string_view tenant,
                                  const PasswordHash& password) {
  Claims claims = claims_of_login(login);
  claims.credential = hash_of(password.text(), 0);
  if (!tenant.empty()) {
    if (claims.tenant && *claims.tenant != tenant) {
      return Error{"the name and the entry give different tenants"};
    }
    claims.tenant = tenant;
  }
  Result<Identity> identity = make_identity(std::move(claims));
  if (!identity) return identity.error();
  return IdentityRef(std::make_shared<const Identity>(std::move(*identity)));
}

Result<DirectoryRef> Directory::make(DirectorySource source) {
  const std::shared_ptr<Directory> made(new Directory(std::move(source)));
  std::string errors;
  made->index(errors);
  if (!errors.empty()) return Error{std::move(errors)};
  if (!made->has_accounts() && made->source_.users_meant)
    made->warn("the password file has no users");
  if (made->source_.access_list) made->assign_access();
  made->scram_keyring_ = ScramKeyring(made->source_.accounts, made->source_.seed);
  if (made->source_.unrestricted_listeners) {
    made->unrestricted_ =
        std::make_shared<const Identity>(Identity{.tenant = std::string(kDefaultTenant),
                                                  .user = std::string(kUnrestrictedUser),
                                                  .given = all_rights()});
  }
  return DirectoryRef(made);
}

void Directory::index(std::string& errors) {
  const auto fail = [&errors](const Account& account, const std::string& what) {
    errors.append(errors.empty() ? "" : "\n").append(account.origin).append(": ").append(what);
  };
  for (std::size_t i = 0; i < source_.accounts.size(); ++i) {
    const Account& account = source_.accounts[i];
    SKALD_ASSERT(account.identity != nullptr);
    const Identity& identity = *account.identity;
    tenants_.insert(identity.tenant);
    const auto [named, fresh] = by_login_.emplace(account.login, i);
    if (!fresh) {
      fail(account, "this user name is already used at " + source_.accounts[named->second].origin +
                        "; write tenant/user to tell users of two tenants apart");
      continue;
    }
    if (!by_user_.emplace(user_key(identity.tenant, identity.user), i).second) {
      fail(account, "this tenant already has a user of this name");
    }
  }
}

void Directory::warn(std::string line) {
  if (warnings_.size() < kMaxWarnings) {
    warnings_.push_back(std::move(line));
  } else if (warnings_.size() == kMaxWarnings) {
    warnings_.emplace_back("further warnings like these are left out");
  }
}

/// "bob" with `tenant = "home"` and "home/bob" are the same user, who has the rules of both.
void Directory::assign_access() {
  for (auto& [name, user] : source_.access_list->users) {
    const Account* account = by_login(name);
    if (account == nullptr) {
      // Certificates, tokens and services name users that no list has.
      if (!source_.certified_users && !has_vouchers()) {
        warn(user.origin + ": there is no user " + name);
      }
      continue;
    }
    if (account->rules) {
      warn(user.origin + ": the rules of " + name + " at " + account->origin +
           " apply instead of these");
      continue;
    }
    const auto [own, fresh] = access_.emplace(account, user.rules);
    if (fresh) continue;
    for (auto list : {&RuleSet::publish, &RuleSet::subscribe, &RuleSet::receive}) {
      const std::vector<Rule>& more = user.rules.*list;
      (own->second.*list).insert((own->second.*list).end(), more.begin(), more.end());
    }
  }
}

const Account* Directory::by_login(std::string_view login) const {
  const auto found = by_login_.find(std::string(login));
  if (found != by_login_.end()) return &source_.accounts[found->second];
  // "tenant/user" also finds an entry with a plain name and a separate tenant.
  const std::size_t slash = login.find('/');
  if (slash == std::string_view::npos) return nullptr;
  return by_user(login.substr(0, slash), login.substr(slash + 1));
}

const Account* Directory::by_user(std::string_view tenant, std::string_view user) const {
  const auto found = by_user_.find(user_key(tenant, user));
  return found == by_user_.end() ? nullptr : &source_.accounts[found->second];
}

const Account& Directory::decoy(std::string_view login) const {
  SKALD_ASSERT(has_accounts());
  return source_.accounts[hash_of(login, source_.seed) % source_.accounts.size()];
}

bool Directory::accepts(std::uint64_t voucher) const {
  if (voucher == kByCertificate) return source_.certified_users;
  if (voucher == kByToken) return source_.tokens != nullptr;
  return voucher == kByService && source_.login_service;
}

IdentityRef Directory::identify(Claims claims) const {
  if (!accepts(claims.credential)) return nullptr;
  std::string bare_name;
  if (!claims.tenant) {
    bare_name = claims.user;
    // The operator's own authority signs certificates. Elsewhere a name does not choose a tenant.
    const Claims written = claims_of_login(bare_name);
    if (!written.tenant) {
      if (const Account* account = by_login(bare_name)) claims.tenant = account->identity->tenant;
    } else if (claims.credential == kByCertificate) {
      claims.tenant = written.tenant;
      claims.user = written.user;
    }
  }
  Result<Identity> identity = make_identity(std::move(claims));
  if (!identity) return nullptr;
  identity->bare_name = std::move(bare_name);
  return std::make_shared<const Identity>(std::move(*identity));
}

ConnectVerdict Directory::verdict_on(const LoginAnswer& answer) const {
  using codec::ReasonCode;
  SKALD_ASSERT(answer.result != ServiceResult::ignore);
  if (answer.result == ServiceResult::failed) {
    return {ReasonCode::server_unavailable, nullptr, answer.why};
  }
  if (answer.result == ServiceResult::deny) return {answer.reason, nullptr, answer.why};
  IdentityRef identity = identify(answer.claims);
  if (identity) return {ReasonCode::success, std::move(identity), "", answer.claims.lasts_ms};
  return {ReasonCode::not_authorized, nullptr,
          accepts(answer.claims.credential) ? "the tenant or user of the login is not a valid name"
                                            : "the source of the login is no longer configured"};
}

bool Directory::is_stale(const Identity& identity, bool loopback) const {
  if (identity.is_own()) return false;
  if (is_vouched(identity.credential)) {
    if (identity.bare_name.empty()) return !accepts(identity.credential);
    const IdentityRef now =
        identify({.credential = identity.credential, .user = identity.bare_name});
    return now == nullptr || now->tenant != identity.tenant;
  }
  if (identity.user.empty()) return !admits_anonymous(loopback);
  if (identity.user == kUnrestrictedUser) return unrestricted_ == nullptr;
  const Account* account = by_user(identity.tenant, identity.user);
  return account == nullptr || account->identity->credential != identity.credential;
}

bool Directory::restricts() const {
  return source_.access_list ||
         std::any_of(source_.accounts.begin(), source_.accounts.end(),
                     [](const Account& one) { return one.rules.has_value(); });
}

std::vector<const RuleSet*> Directory::rules_of_unlisted(const Identity& identity) const {
  if (!source_.certified_users && !has_vouchers()) return {};
  // A user that has been removed does not get the rights of users that were never listed. Of a
  // session without a connection the credential is not known.
  if (identity.credential != 0 && is_stale(identity, false)) return {};
  if (!source_.access_list) return {&everything_};
  const AccessList& list = *source_.access_list;
  auto own = list.users.find(identity.tenant + "/" + identity.user);
  // The name alone may stand for a user of another tenant.
  if (own == list.users.end() && identity.tenant == kDefaultTenant &&
      !claims_of_login(identity.user).tenant && by_login(identity.user) == nullptr) {
    own = list.users.find(identity.user);
  }
  if (own == list.users.end()) return {&list.everyone};
  return {&own->second.rules, &list.everyone};
}

std::vector<const RuleSet*> Directory::rules_of(const Identity& identity) const {
  if (!identity.given) return rules_of_user(identity);
  std::vector<const RuleSet*> rules;
  for (const RuleSet& set : identity.given->sets) rules.push_back(&set);
  if (identity.given->complete || !source_.access_list) return rules;
  const std::vector<const RuleSet*> others = rules_of_user(identity);
  rules.insert(rules.end(), others.begin(), others.end());
  return rules;
}

std::vector<const RuleSet*> Directory::rules_of_user(const Identity& identity) const {
  const Account* account = nullptr;
  // For their sessions, while they are away.
  if (identity.is_own()) return {&everything_};
  if (identity.user == kUnrestrictedUser && unrestricted_) return {&everything_};
  if (!identity.user.empty()) {
    account = by_user(identity.tenant, identity.user);
    if (account == nullptr) return rules_of_unlisted(identity);
    if (account->rules) return {&*account->rules};
  }
  if (!source_.access_list) return {&everything_};
  const AccessList& list = *source_.access_list;
  if (account == nullptr) return {&list.anonymous, &list.everyone};
  const auto own = access_.find(account);
  if (own == access_.end()) return {&list.everyone};
  return {&own->second, &list.everyone};
}

}  // namespace skald::auth
