#include "mqtt/access/auth/directory.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "config/base/text.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/listed_names.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/access/records/state.h"

namespace skald::auth {

namespace {

constexpr std::size_t kMaxWarnings = 20;

std::string user_key(std::string_view tenant, std::string_view user) {
  std::string key(tenant);
  key.push_back('\0');
  return key.append(user);
}

/// FNV-1a, which gives the same result on every platform. It is not cryptographic.
std::uint64_t hash_of(std::string_view text, std::uint64_t seed) {
  std::uint64_t hash = 0xcbf29ce484222325ULL ^ seed;
  for (const char c : text) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  }
  return hash ^ (hash >> 32);
}

bool is_vouched(std::uint64_t credential) {
  return credential == kByCertificate || credential == kByKey || credential == kByToken ||
         credential == kByService || credential == kByDatabase;
}

/// The prefix of the records that hold each node's DirectorySource::rights_digest.
std::string rights_key() { return records::key_of(records::Kind::listed, "rights/"); }

/// True if its login name lacks its tenant.
bool is_moved(const Account& account) {
  return account.identity->tenant != kDefaultTenant && account.login == account.identity->user;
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
  SKALD_RETURN_IF_ERROR(identity);
  return IdentityRef(std::make_shared<const Identity>(std::move(*identity)));
}

std::uint64_t credential_of(const Credential& credential) { return hash_of(credential.text(), 0); }

Result<DirectoryRef> Directory::make(DirectorySource source, const Directory* before) {
  const std::shared_ptr<Directory> made(new Directory(std::move(source)));
  std::string errors;
  made->index(errors);
  if (!errors.empty()) return Error{std::move(errors)};
  if (!made->has_accounts() && made->files_->source.users_meant)
    made->warn("the password file has no users");
  if (made->files_->source.access_list) made->assign_access();
  if (before != nullptr) made->inherit(*before);
  made->files_->scram_keyring =
      ScramKeyring(made->files_->source.accounts, made->files_->source.seed);
  if (made->files_->source.unrestricted_listeners) {
    made->unrestricted_ =
        std::make_shared<const Identity>(Identity{.tenant = std::string(kDefaultTenant),
                                                  .user = std::string(kUnrestrictedUser),
                                                  .given = all_rights()});
  }
  return DirectoryRef(made);
}

void Directory::inherit(const Directory& before) {
  files_->removed = before.files_->removed;
  if (!admits_unlisted()) return;
  const auto refuse = [this](const std::string& name) {
    if (!files_->removed.insert(name).second) return;
    warn("a user has left the files, so " + name +
         " is refused with a certificate, token, service or database, "
         "too, until it is added again");
  };
  for (const Account& account : before.accounts()) {
    const Identity& was = *account.identity;
    const bool loses_lines = before.files_->access.contains(&account) &&
                             (before.has_database_logins() || !has_access_list() ||
                              listed_rules(was, nullptr) == nullptr);
    if ((account.rules || loses_lines || is_moved(account)) &&
        by_user(was.tenant, was.user) == nullptr)
      refuse(was.tenant + "/" + was.user);
    // Without its account, the bare name would lead into the default tenant.
    if (is_moved(account) && by_login(was.user) == nullptr) refuse(spelled_out(was.user));
  }
}

DirectoryRef Directory::with(records::TableRef table, bool keeps_roles) const {
  const std::shared_ptr<Directory> made(new Directory(DirectorySource{}));
  made->files_ = files_;
  if (keeps_roles) made->roles_ = roles_;
  made->anonymous_ = anonymous_;
  made->unrestricted_ = unrestricted_;
  made->records_version_ = records::version_of(*table);
  made->has_had_users_ = records::has_had_users(*table);
  table->scan(rights_key(), {}, [&](auto, std::string_view digest) {
    return !(made->files_differ_ = digest != files_->source.rights_digest);
  });
  made->records_ = std::move(table);
  return made;
}

void Directory::index(std::string& errors) {
  const auto fail = [&errors](const Account& account, const std::string& what) {
    errors.append(errors.empty() ? "" : "\n").append(account.origin).append(": ").append(what);
  };
  for (std::size_t i = 0; i < files_->source.accounts.size(); ++i) {
    const Account& account = files_->source.accounts[i];
    SKALD_ASSERT(account.identity != nullptr);
    const Identity& identity = *account.identity;
    files_->tenants.insert(identity.tenant);
    const auto [named, fresh] = files_->by_login.emplace(account.login, i);
    if (!fresh) {
      fail(account, "this user name is already used at " +
                        files_->source.accounts[named->second].origin +
                        "; write tenant/user to tell users of two tenants apart");
      continue;
    }
    if (!files_->by_user.emplace(user_key(identity.tenant, identity.user), i).second) {
      fail(account, "this tenant already has a user of this name");
    }
    files_->listed.emplace(identity.tenant + "/" + identity.user,
                           proof_of(identity.credential, Source::file));
  }
  for (const auto& [name, digest] : std::exchange(files_->source.keys, {})) {
    if (const IdentityRef who = identify({.credential = kByKey, .user = name}))
      files_->listed.emplace(who->tenant + "/" + who->user, proof_of(digest, Source::key));
  }
}

void Directory::warn(std::string line) {
  if (files_->warnings.size() < kMaxWarnings) {
    files_->warnings.push_back(std::move(line));
  } else if (files_->warnings.size() == kMaxWarnings) {
    files_->warnings.emplace_back("further warnings like these are left out");
  }
}

/// Attaches the ACL file's rules to the accounts. The file may list one user both as "bob" and as
/// "home/bob"; that user gets the rules of both entries.
void Directory::assign_access() {
  for (auto& [name, user] : files_->source.access_list->users) {
    const Account* account = by_login(name);
    if (account == nullptr) {
      // Do not warn if certificates, tokens or an HTTP service can log in users that have no
      // account.
      if (!admits_unlisted()) {
        warn(user.origin + ": there is no user " + name);
      }
      continue;
    }
    if (account->rules) {
      warn(user.origin + ": the rules of " + name + " at " + account->origin +
           " apply instead of these");
      continue;
    }
    const auto [own, fresh] = files_->access.emplace(account, user.rules);
    if (fresh) continue;
    for (auto list : {&RuleSet::publish, &RuleSet::subscribe, &RuleSet::receive}) {
      for (const Rule& rule : user.rules.*list) (own->second.*list).push_back(rule);
    }
  }
}

const Account* Directory::by_login(std::string_view login) const {
  const auto found = files_->by_login.find(std::string(login));
  if (found != files_->by_login.end()) return &files_->source.accounts[found->second];
  // The login "home/bob" also matches an account named "bob" whose tenant is set to "home".
  const std::size_t slash = login.find('/');
  if (slash == std::string_view::npos) return nullptr;
  return by_user(login.substr(0, slash), login.substr(slash + 1));
}

const Account* Directory::by_user(std::string_view tenant, std::string_view user) const {
  const auto found = files_->by_user.find(user_key(tenant, user));
  return found == files_->by_user.end() ? nullptr : &files_->source.accounts[found->second];
}

const Account& Directory::decoy(std::string_view login) const {
  SKALD_ASSERT(has_accounts());
  return files_->source
      .accounts[hash_of(login, files_->source.seed) % files_->source.accounts.size()];
}

PasswordHash Directory::decoy_hash(std::string_view login) const {
  const std::size_t index = hash_of(login, files_->source.seed) % std::max<std::size_t>(size(), 1);
  if (index < records_->count(records::Kind::user)) {
    const StoredUser user = StoredUser::decode(records_->value_at(records::Kind::user, index));
    if (Result<PasswordHash> hash = PasswordHash::parse(user.hash)) return *hash;
  }
  if (has_accounts()) return decoy(login).password;
  // There is no real hash to use as a decoy. This dummy takes as long to verify as a hash with the
  // default cost.
  return *PasswordHash::parse(
      "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA");
}

User Directory::resolve(std::string_view tenant, std::string_view name) const {
  User user{.account = by_user(tenant, name)};
  if (user.account != nullptr) {
    user.hides_row =
        user.account->rules || is_moved(*user.account) || files_->access.contains(user.account);
  } else if (name.empty()) {
    if (!files_->source.anonymous_listeners && !admits_anonymous(true)) user.state = User::shut_out;
  } else if (name == kUnrestrictedUser) {
    if (!unrestricted_) user.state = User::shut_out;
  } else if (const auto found = find_user(*records_, tenant, name); found && found->is_deleted()) {
    // A file may have had the name since.
    const Owners owners = owners_of(*records_, std::string(tenant).append("/").append(name));
    user.state = owners.lister() != 0 || owners.holds() ? User::withdrawn : User::deleted;
  } else if (is_withdrawn(tenant, name, found.has_value())) {
    user.state = User::withdrawn;
  } else if (found) {
    user.stored = found;
    user.hides_row = !found->credential().text().empty();
  } else if (name != kOwnMark) {
    user.state = admits_unlisted() ? User::unlisted : User::unknown;
  }
  const std::string_view state = tenant_state(tenant);
  if (is_deleted_tenant(state)) user.state = User::deleted;
  user.is_disabled = (!state.empty() && state != kTenantEnabled) || user.state == User::deleted ||
                     user.state == User::withdrawn || (user.stored && user.stored->disabled);
  return user;
}

Source Directory::source_of(const Identity& identity) const {
  switch (identity.credential) {
    case 0:
      return Source::unknown;
    case kByCertificate:
      return Source::certificate;
    case kByKey:
      return Source::key;
    case kByToken:
      return Source::token;
    case kByService:
      return Source::service;
    default:
      return by_user(identity.tenant, identity.user) != nullptr ? Source::file : Source::stored;
  }
}

Proofs Directory::proofs_of(std::string_view name) const {
  const auto [first, end] = files_->listed.equal_range(name);
  return std::ranges::subrange(first, end) | std::views::values | std::ranges::to<Proofs>();
}

IdentityRef Directory::by_fingerprint(std::string_view fingerprint) const {
  Claims claims =
      claims_of_login(records_->find(records::key_of(records::Kind::fingerprint, fingerprint)));
  const auto user = claims.tenant ? resolve(*claims.tenant, claims.user).stored : std::nullopt;
  if (!user || (user->fingerprint != fingerprint && user->old.fingerprint != fingerprint))
    return nullptr;
  return std::make_shared<const Identity>(
      Identity{*claims.tenant, claims.user, credential_of({.fingerprint = fingerprint})});
}

std::optional<std::uint64_t> Directory::valid_until_ms(const Identity& identity,
                                                       WallTime wall) const {
  const std::optional<StoredUser> user = resolve(identity.tenant, identity.user).stored;
  if (!user || user->old_until_ms == 0 || credential_of(user->old) != identity.credential)
    return std::nullopt;
  return user->old_end_ms(wall);
}

bool Directory::has_tenant(std::string_view tenant) const {
  if (const std::string_view state = tenant_state(tenant); !state.empty())
    return !is_deleted_tenant(state);
  return files_->tenants.contains(tenant) ||
         (is_tenant_name(tenant) && records_->has_prefix(stored_user_key(tenant, "")));
}

std::set<std::string> Directory::some_tenants(std::size_t most) const {
  std::set<std::string> names;
  if (resolve(kDefaultTenant, "").exists() || unrestricted_) names.emplace(kDefaultTenant);
  const auto add = [&](std::string_view tenant, std::string_view = {}) {
    if (names.size() < most && has_tenant(tenant)) names.emplace(tenant);
    return names.size() < most;
  };
  for (const std::string& tenant : files_->tenants) {
    if (!add(tenant)) return names;
  }
  records_->scan(records::key_of(records::Kind::tenant), {}, add);
  // Visit one stored user of each tenant. Names are "tenant/user", and '0' follows '/'.
  for (std::string from;;) {
    std::string tenant;
    records_->scan(records::key_of(records::Kind::user), from, [&](std::string_view name, auto) {
      tenant = name.substr(0, name.find('/'));
      return false;
    });
    if (tenant.empty() || !add(tenant)) return names;
    from = records::key_of(records::Kind::user, tenant + '0');
  }
}

std::string_view Directory::tenant_state(std::string_view tenant) const {
  if (records_->count(records::Kind::tenant) == 0) return {};
  return records_->find(records::key_of(records::Kind::tenant, tenant));
}

bool Directory::is_withdrawn(std::string_view tenant, std::string_view user, bool is_stored) const {
  if (!is_stored && !files_->removed.empty() &&
      files_->removed.contains(std::string(tenant).append("/").append(user)))
    return true;
  if (records_->count(records::Kind::listed) == 0) return false;
  const std::string_view had = records_->find(listed_user_key(tenant, user));
  if (is_stored || had.empty()) return had == kHidStoredUser;
  if (tenant == kDefaultTenant && by_login(user) != nullptr) return false;
  return had != kHadLines || !has_access_list() ||
         listed_rules({.tenant = std::string(tenant), .user = std::string(user)}, nullptr) ==
             nullptr;
}

void Directory::list_rights(NodeId node, absl::FunctionRef<bool(NodeId)> is_former,
                            records::Changes& changes) const {
  records_->scan(rights_key(), {}, [&](std::string_view name, auto) {
    if (is_former(NodeId{Reader(name.substr(rights_key().size() - 1)).be64()}))
      changes.push_back({records::key_of(records::Kind::listed, name)});
    return true;
  });
  std::string key = rights_key();
  put_be64(key, node.value);
  if (records_->find(key) != files_->source.rights_digest)
    changes.push_back({std::move(key), files_->source.rights_digest});
}

void Directory::list_users(std::size_t most, records::Changes& changes) const {
  for (const Account& account : accounts()) {
    const Identity& who = *account.identity;
    const auto list = [&](std::string_view tenant, std::string_view had) {
      std::string key = listed_user_key(tenant, who.user);
      const std::string_view before = records_->find(key);
      if (before.empty() || (before == kHadLines && had != before))
        changes.push_back({std::move(key), std::string(had)});
    };
    if (const auto stored = find_user(*records_, who.tenant, who.user);
        stored && !stored->is_deleted()) {
      list(who.tenant, kHidStoredUser);
    } else if (admits_unlisted() && (account.rules || is_moved(account))) {
      list(who.tenant, kHadRules);
    } else if (admits_unlisted() && files_->access.contains(&account)) {
      list(who.tenant, has_database_logins() ? kHadRules : kHadLines);
    }
    if (admits_unlisted() && is_moved(account)) list(kDefaultTenant, kHadRules);  // see inherit()
    if (changes.size() >= most) return;
  }
}

const char* Directory::why_barred(const Identity& identity, std::string_view client_id) const {
  if (const std::string_view state = tenant_state(identity.tenant);
      !state.empty() && state != kTenantEnabled) {
    return is_deleted_tenant(state) ? "the tenant is deleted" : "the tenant is disabled";
  }
  const Policy policy = policy_of_user(identity);
  if (policy.why_none != nullptr) return policy.why_none;
  if (const char* why = why_outdated(*records_, identity)) return why;
  if (identity.credential == kByKey) {
    const std::string name = identity.tenant + "/" + identity.user;
    const Proofs retired = owners_of(*records_, name).retired;
    if (std::ranges::find_first_of(retired, proofs_of(name)) != retired.end())
      return "psk_file still has the key of a deleted user of this name; give it a new one";
  }
  const std::optional<StoredUser> user = resolve(identity.tenant, identity.user).stored;
  if (user && !user->client_id.empty() && user->client_id != client_id)
    return "the user is bound to another client identifier";
  const char* why = nullptr;
  for (const RuleSet* set : policy.sets) {
    for (const std::string& pattern : set->client_ids) {
      if (fits_client_id(pattern, identity.user, client_id)) return nullptr;
      why = "its roles allow only other client identifiers";
    }
  }
  return why;
}

bool Directory::accepts(std::uint64_t voucher) const {
  if (voucher == kByCertificate) return files_->source.certified_users;
  if (voucher == kByKey) return files_->source.keyed_users;
  if (voucher == kByToken) return files_->source.tokens != nullptr;
  if (voucher == kByDatabase) return has_database_logins();
  return voucher == kByService && files_->source.login_service;
}

IdentityRef Directory::identify(Claims claims) const {
  if (!accepts(claims.credential)) return nullptr;
  std::string bare_name;
  if (!claims.tenant) {
    bare_name = claims.user;
    // A name of the form "tenant/user" selects the tenant only if it comes from a certificate.
    // Certificates are trusted with this because the operator's own CA signs them. So are
    // pre-shared keys, which are in the operator's file.
    const Claims written = claims_of_login(bare_name);
    if (!written.tenant) {
      if (const Account* account = by_login(bare_name)) claims.tenant = account->identity->tenant;
    } else if (claims.credential == kByCertificate || claims.credential == kByKey) {
      claims.tenant = written.tenant;
      claims.user = written.user;
    }
  }
  const std::uint64_t signed_ms = claims.signed_ms;
  Result<Identity> identity = make_identity(std::move(claims));
  if (!identity) return nullptr;
  identity->signed_ms = signed_ms;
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
  Claims claims = answer.claims;
  const bool has_null_acl = claims.rules && claims.rules->sets.empty();
  if (has_null_acl) claims.rules = nullptr;
  IdentityRef identity = identify(std::move(claims));
  // Serializers write null for an unset field, but also for an empty list. So the rules that an
  // operator has given this user apply, but never all rights by default.
  if (identity && has_null_acl && !has_rights_service()) {
    const Policy policy = policy_of(*identity);
    if (policy.by_default && std::ranges::any_of(policy.sets, &RuleSet::everything))
      return {ReasonCode::not_authorized, nullptr,
              identity->credential == kByService
                  ? "the acl is null, and the user has no rules; see [auth] http_null_is_absent"
                  : "the acl is null, and the user has no rules"};
  }
  if (identity) return {ReasonCode::success, std::move(identity), "", answer.claims.lasts_ms};
  return {ReasonCode::not_authorized, nullptr,
          accepts(answer.claims.credential) ? "the tenant or user of the login is not a valid name"
                                            : "the source of the login is no longer configured"};
}

bool Directory::is_stale(const Identity& identity, bool loopback) const {
  if (identity.is_own()) return false;
  const User user = resolve(identity.tenant, identity.user);
  if (identity.credential == kByDatabase && user.hides_row) return true;
  if (is_vouched(identity.credential)) {
    if (identity.bare_name.empty()) return !accepts(identity.credential);
    const IdentityRef now =
        identify({.credential = identity.credential, .user = identity.bare_name});
    return now == nullptr || now->tenant != identity.tenant;
  }
  if (identity.user.empty()) return !admits_anonymous(loopback);
  if (identity.user == kUnrestrictedUser) return unrestricted_ == nullptr;
  if (user.account != nullptr) return user.account->identity->credential != identity.credential;
  return !user.stored || (credential_of(user.stored->credential()) != identity.credential &&
                          !valid_until_ms(identity, {}));
}

bool Directory::restricts() const {
  return files_->source.access_list || records_->count(records::Kind::role) > 0 ||
         !default_roles().joined().empty() || !default_roles().others_in(*records_).empty() ||
         std::any_of(files_->source.accounts.begin(), files_->source.accounts.end(),
                     [](const Account& one) { return one.rules.has_value(); });
}

/// If any role is missing or unreadable, the user is refused, because that role may have denied
/// topics or bound client ids.
Policy Directory::policy_of_roles(std::string_view roles) const {
  Policy policy{.roles = roles};
  for (const std::string_view name : pieces_of(roles, ',')) {
    if (name == kRoleNone) break;
    auto role = roles_->find(name);
    if (role == roles_->end()) {
      const std::string_view text = records_->find(records::key_of(records::Kind::role, name));
      // A role that was stored as "all" at level 1 keeps its rules, because they may allow less.
      if (name == kRoleAll && text.empty()) {
        policy.sets.push_back(&everything_);
        continue;
      }
      if (!text.empty()) role = roles_->emplace(name, read_role(name, text)).first;
    }
    if (role == roles_->end() || !role->second)
      return {.roles = roles, .why_none = "one of its roles does not exist"};
    policy.sets.push_back(&*role->second);
  }
  return policy;
}

/// The identity's own lines in the ACL file; null if it has none. Requires: has_access_list().
const RuleSet* Directory::listed_rules(const Identity& identity, const Account* account) const {
  const AccessList& list = *files_->source.access_list;
  if (identity.user.empty())
    return list.anonymous.publish.empty() && list.anonymous.receive.empty() ? nullptr
                                                                            : &list.anonymous;
  if (account != nullptr) {
    const auto own = files_->access.find(account);
    return own == files_->access.end() ? nullptr : &own->second;
  }
  auto own = list.users.find(identity.tenant + "/" + identity.user);
  // If the ACL file has no "tenant/user" entry, fall back to the plain user name. Skip this if the
  // plain name could refer to a user of another tenant.
  if (own == list.users.end() && identity.tenant == kDefaultTenant &&
      !claims_of_login(identity.user).tenant && by_login(identity.user) == nullptr) {
    own = list.users.find(identity.user);
  }
  return own == list.users.end() ? nullptr : &own->second.rules;
}

bool Directory::lacks_rows(const Identity& identity) const {
  return database() && database()->rights.is_set() && !identity.given &&
         policy_of_user(identity).by_default;
}

Policy Directory::policy_of(const Identity& identity) const {
  Policy policy = policy_of_user(identity);
  if (!identity.given || policy.why_none != nullptr) return policy;
  // Rows of the database yield to a user's own rules, and leave the rest to the default roles.
  if (identity.lookup && !policy.by_default) return policy;
  if (identity.given->complete || (!has_access_list() && !identity.lookup)) policy = {};
  auto at = policy.sets.begin();
  for (const RuleSet& set : identity.given->sets) at = policy.sets.insert(at, &set) + 1;
  return policy;
}

/// The policy without the rules that came with the login.
Policy Directory::policy_of_user(const Identity& identity) const {
  // The node's own clients, such as bridges, have all rights, also while they are disconnected.
  if (identity.is_own() || (identity.user == kUnrestrictedUser && unrestricted_))
    return {{&everything_}, kRoleAll};
  const User user = resolve(identity.tenant, identity.user);
  if (user.state == User::deleted || user.state == User::withdrawn)
    return {.why_none = "the user is deleted"};
  const Account* const account = user.account;
  if (account != nullptr) {
    if (account->rules) return {{&*account->rules}};
  } else if (user.stored) {
    if (user.stored->disabled) return {.why_none = "the user is disabled"};
    if (!user.stored->roles.empty()) return policy_of_roles(user.stored->roles);
  } else if (!identity.user.empty()) {
    // If the client's account was removed after it logged in, give it no rights instead of the
    // default rights. An offline session cannot be checked in this way, because its credential is
    // unknown (0).
    if (!admits_unlisted() || (identity.credential != 0 && is_stale(identity, false))) return {};
  }
  const std::optional<AccessList>& list = files_->source.access_list;
  if (const RuleSet* own = list ? listed_rules(identity, account) : nullptr)
    return {{own, &list->everyone}};
  // Rows that are not read yet may deny, so nothing is allowed until then.
  const bool has_rows = identity.given && identity.lookup;
  if (!identity.given && database() && database()->rights.is_set()) return {.by_default = true};
  const std::string_view roles =
      identity.given && !has_rows ? kRoleNone : default_roles().of(identity, has_rows, *records_);
  Policy policy = roles.empty() && !list && !has_rows ? Policy{{&everything_}, kRoleAll}
                                                      : policy_of_roles(roles);
  policy.by_default = true;
  if (list && policy.why_none == nullptr) policy.sets.insert(policy.sets.begin(), &list->everyone);
  return policy;
}

}  // namespace skald::auth
