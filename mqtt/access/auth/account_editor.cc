#include "mqtt/access/auth/account_editor.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "config/api_token.h"
#include "config/base/hex.h"
#include "config/base/release.h"
#include "config/base/text.h"
#include "config/definition.h"
#include "config/keys.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/listed_names.h"
#include "mqtt/access/auth/login_dialect.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/access/auth/token.h"
#include "mqtt/access/auth/token_uses.h"
#include "mqtt/access/records/state.h"
#include "mqtt/access/tenant/share.h"

namespace skald::auth {

using records::Kind;

namespace {

constexpr std::size_t kEndedBansAtOnce = 100;
constexpr const char* kOfFiles = "belongs to the node's configuration; change it there";

Error about(const char* kind, std::string_view name, std::string_view what) {
  return Error{std::string("the ") + kind + " \"" + config::escaped(name) + "\" " +
               std::string(what)};
}

/// True if the name can be used unchanged in lists, tables and on the command line.
bool is_plain_name(std::string_view name) {
  return !name.empty() && name.size() <= AccountEditor::kTextMax && name.front() != ' ' &&
         name.back() != ' ' &&
         std::ranges::none_of(name, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

std::string limits_key(const std::string& tenant) {
  return records::key_of(Kind::definition,
                         config::DefinitionId{config::DefinitionKind::tenant, {}, tenant}.path());
}

/// `text` must outlive the user.
void give_credential(StoredUser& user, const UserEdit& edit, std::string_view text) {
  const bool is_repeated = text == user.credential().text();  // as by a repeated import
  // An old one that the first use would end proves that the devices do not have the present one.
  const bool may_be_in_use = user.keeps_old_until_end;
  const std::uint64_t end_ms = edit.wall ? user.old_end_ms(*edit.wall) : user.old_until_ms;
  if (end_ms <= edit.now_ms || (may_be_in_use && !is_repeated)) user.old = user.credential();
  user.keeps_old_until_end = edit.until_end || (may_be_in_use && is_repeated);
  user.old_until_ms = edit.now_ms + std::uint64_t{1000} * edit.keep_old_s;
  user.old_until_wall_ms = edit.wall ? edit.wall->of(user.old_until_ms) : 0;
  if (edit.keep_old_s == 0 || user.old.text().empty() || user.old.text() == text) user.end_old();
  user.hash = edit.hash ? text : "";
  user.digest = edit.secret ? text : "";
  user.fingerprint = edit.hash || edit.secret ? "" : text;
}

Result<UserEdit> parse_user_json(std::string_view line) {
  const Json object = parse_json(line);
  std::size_t known = 0;
  const auto text = [&](const char* name) -> std::optional<std::string> {
    const json_t* member = member_of(object.get(), name);
    if (!json_is_string(member)) return std::nullopt;
    ++known;
    return std::string(text_of(member));
  };
  UserEdit edit{.login = text("name").value_or(""),
                .hash = text("hash"),
                .roles = text("roles"),
                .client_id = text("client_id"),
                .certificate = text("certificate"),
                .access_token = text("access_token")};
  if (const json_t* disabled = member_of(object.get(), "disabled"); json_is_boolean(disabled)) {
    edit.disabled = json_is_true(disabled);
    ++known;
  }
  if (!edit.login.empty() && known == json_object_size(object.get())) return edit;
  return Error{
      "a JSON object has the text \"name\", and may have the texts \"hash\", "
      "\"certificate\", \"access_token\", \"roles\" and "
      "\"client_id\", and \"disabled\": true or false"};
}

}  // namespace

Result<UserEdit> parse_user_line(std::string_view line, bool names_only) {
  if (line.starts_with('{')) return parse_user_json(line);
  const std::size_t colon = line.find(':');
  if (names_only) {
    if (colon == std::string_view::npos) return UserEdit{std::string(line)};
    return Error{
        "when secrets are generated, each line is only a name; a name with a colon needs JSON"};
  }
  if (colon >= line.size() - 1) return Error{"write NAME:HASH, or a JSON object"};
  return UserEdit{std::string(line.substr(0, colon)), std::string(line.substr(colon + 1))};
}

void AccountEditor::replace(const std::string& key, std::string value) {
  changes_.push_back({key, std::move(value), std::string(table_.find(key))});
}

Status AccountEditor::erase(const std::string& key, const char* kind, std::string_view name) {
  if (table_.find(key).empty()) return about(kind, name, "does not exist");
  changes_.push_back({key});
  return {};
}

/// A user may only get a role or tenant that exists, and only one without users may be deleted.
/// Each side changes a note that the other requires to be unchanged, so the later of two such
/// commands fails. Rewriting the role instead would make all nodes check all their clients.
void AccountEditor::exclude_race(std::string_view name, bool deletes, std::string_view by) {
  const auto key = [slot = digest_of(name).substr(0, 1)](bool of_deletions) {
    return records::key_of(Kind::note, (of_deletions ? "deleted/" : "given/") + hex_text(slot));
  };
  if (!users_set_.insert(key(deletes)).second) return;
  replace(key(!deletes), std::string(table_.find(key(!deletes))));
  const std::string mark = std::to_string(records::version_of(table_)).append(" ").append(by);
  changes_.push_back({key(deletes), digest_of(mark).substr(0, sizeof(std::uint64_t))});
}

/// A tenant's token may add users or bans while its tenant holds less than four times what is still
/// free (dynamic thresholds: Choudhury and Hahne, 1998). So it leaves room to others.
Status AccountEditor::check_share(Kind kind) {
  const records::KindInfo& info = records::kKinds[static_cast<std::size_t>(kind)];
  const std::size_t free = info.most - std::min(info.most, table_.count(kind));
  if (only_tenant_.empty() || tenant::may_grow(table_.count(kind), free)) return {};
  if (!held_) {
    held_ = 0;
    table_.scan(kind == Kind::user ? stored_user_key(only_tenant_, "") : records::key_of(kind), {},
                [&](auto, std::string_view value) {
                  *held_ += kind == Kind::user || Ban::decode(value).tenant == only_tenant_;
                  return true;
                });
  }
  if (tenant::may_grow(*held_, free)) return {};
  return about("tenant", only_tenant_, std::string("has its share of the cluster's ") + info.name);
}

// -- users and roles

Result<std::string> AccountEditor::login_of(std::string login) const {
  if (only_tenant_.empty()) return login;
  // The first user ends anonymous access, which would affect other tenants.
  if (!users_.is_guarded())
    return Error{"a token for one tenant cannot add the first user of the cluster"};
  SKALD_RETURN_IF_ERROR(confine_login(login, only_tenant_));
  return login;
}

Result<Identity> AccountEditor::identity_of(const std::string& name) const {
  const Result<std::string> allowed = login_of(name);
  SKALD_RETURN_IF_ERROR(allowed);
  const std::string& login = *allowed;
  if (!is_plain_name(login)) {
    return Error{
        "a user's name has 1 to 1024 bytes, no control characters, and no blanks around it"};
  }
  Result<Identity> identity = make_identity(claims_of_login(login));
  if (!identity) return about("user", login, "cannot be: " + identity.error().message);
  if (users_.by_login(login) != nullptr ||
      users_.by_user(identity->tenant, identity->user) != nullptr) {
    return about("user", login, kOfFiles);
  }
  return identity;
}

bool AccountEditor::is_deleted(const std::string& login) const {
  const Result<Identity> who = identity_of(login);
  return who && find_user(table_, who->tenant, who->user).value_or(StoredUser{}).is_deleted();
}

Credential AccountEditor::credential_of(const std::string& login) const {
  const Result<Identity> who = identity_of(login);
  if (!who) return {};
  return find_user(table_, who->tenant, who->user).value_or(StoredUser{}).credential();
}

Error AccountEditor::no_such_user(const std::string& login) const {
  const bool may_log_in = users_.admits_unlisted() && !is_deleted(login);
  return about(
      "user", login,
      may_log_in
          ? "does not exist; `ban user` keeps out a name that has only a certificate or token"
          : "does not exist");
}

/// Returns the form in which the user "tenant/user" may have this fingerprint. The error continues
/// a sentence about the user.
Result<std::string> AccountEditor::claim(const std::string& fingerprint, const std::string& user) {
  const auto owner_of = [this](std::string_view one) {
    return table_.find(records::key_of(Kind::fingerprint, one));
  };
  const std::string tenant = user.substr(0, user.find('/'));
  const std::string confined = confined_fingerprint(fingerprint, tenant);
  // An access token is a secret, so only its owner can name it. A certificate that an operator has
  // given to this user stays as it is.
  const bool confines = !only_tenant_.empty() && !certificate_in(fingerprint).empty() &&
                        owner_of(fingerprint) != user;
  if (confines && std::ranges::none_of(files_.listeners, [&tenant](const config::Listener& one) {
        return one.tenant == tenant && one.user_from == config::UserFrom::fingerprint;
      }))
    return Error{
        "can get a certificate from a tenant's token only if a [[listener]] has tenant = " +
        config::quoted(tenant) + " and user_from = \"fingerprint\"; ask the operator"};
  if (confines && !allows(level_, Feature::tenant_certificates))
    return Error{rule_of(Feature::tenant_certificates).refusal};
  const auto taken = [this](std::string_view owner) {
    return Error{"has the certificate or access token of " + (owner.empty() || !only_tenant_.empty()
                                                                  ? "another user"
                                                                  : config::escaped(owner))};
  };
  for (const std::string_view owner : {owner_of(fingerprint), owner_of(confined)}) {
    if (!owner.empty() && owner != user && (!confines || owner.starts_with(tenant + "/")))
      return taken(owner);
  }
  if (!users_set_.insert(fingerprint).second) return taken("");
  return confines ? confined : fingerprint;
}

/// Checks the edit's new credential for the user of this key, and returns its Credential::text().
Result<std::string> AccountEditor::credential_in(const UserEdit& edit, const std::string& key) {
  const auto wrong = [&edit](std::string_view what) { return about("user", edit.login, what); };
  if (edit.credentials() > 1)
    return wrong("can have only one of password, generated secret, certificate and access token");
  if (edit.secret) return digest_of(*edit.secret);
  if (edit.access_token && edit.access_token->size() < kLeastAccessToken)
    return wrong("has an access token of less than 16 characters, which could be guessed");
  if (edit.access_token &&
      (edit.access_token->starts_with('?') || TokenRules::looks_like_token(*edit.access_token)))
    return wrong("has an access token that begins with ?, or would be taken for a JWT");
  if (edit.certificate || edit.access_token) {
    const Result<std::string> print = edit.certificate
                                          ? fingerprint_of_certificate(*edit.certificate)
                                          : fingerprint_of_access_token(*edit.access_token);
    if (!print) return wrong("is refused: " + print.error().message);
    const Result<std::string> claimed = claim(*print, key.substr(1));
    return claimed ? claimed : wrong(claimed.error().message);
  }
  // Django marks a user without a password by a "!".
  if (!edit.hash || edit.hash->empty() || edit.hash->starts_with('!')) return std::string();
  const Result<PasswordHash> parsed = PasswordHash::parse(*edit.hash);
  if (!parsed) return wrong("is refused: " + parsed.error().message);
  if (level_ < parsed->level()) return wrong(rule_of(Feature::foreign_hashes).refusal);
  // All tenants share the threads that verify passwords.
  if (!only_tenant_.empty() && parsed->is_costly())
    return wrong("has a hash that is too slow for a tenant's token to set");
  return parsed->text();
}

Status AccountEditor::set_user(const UserEdit& edit, Exists exists) {
  const Result<Identity> who = identity_of(edit.login);
  SKALD_RETURN_IF_ERROR(who);
  if (!users_.has_tenant(who->tenant) && !is_tenant_of_files(who->tenant)) {
    return about("tenant", who->tenant, "does not exist; `tenant add` makes it");
  }
  const auto wrong = [&edit](std::string_view what) { return about("user", edit.login, what); };
  const std::string key = stored_user_key(who->tenant, who->user);
  if (!users_set_.insert(key).second) return wrong("is named twice");
  const std::optional<StoredUser> before = users_.resolve(who->tenant, who->user).stored;
  if (before && exists == Exists::no) return wrong("exists already");
  if (!before && exists == Exists::yes) return no_such_user(edit.login);
  if (edit.until_end && !allows(level_, Feature::until_end))
    return Error{rule_of(Feature::until_end).refusal};
  const Result<std::string> credential = credential_in(edit, key);
  SKALD_RETURN_IF_ERROR(credential);
  StoredUser user = before.value_or(StoredUser{});
  if (const auto record = find_user(table_, who->tenant, who->user))
    user.deleted_ms = record->deleted_ms;
  if (edit.credentials() > 0) give_credential(user, edit, *credential);
  // A login pays for one slow hash only.
  if (!user.hash.empty() && !user.old.hash.empty())
    return wrong("cannot have two passwords; with --keep-old, let the new one be generated");
  if (edit.client_id) user.client_id = *edit.client_id;
  user.disabled = edit.disabled.value_or(user.disabled);
  SKALD_RETURN_IF_ERROR(edit.roles ? give_roles(user, *edit.roles) : Status());
  if (!before && who->tenant != kDefaultTenant) exclude_race(who->tenant, false, key);
  for (const std::string_view role : pieces_of(edit.roles ? user.roles : "", ','))
    exclude_race(role, false, key);
  if (std::max(user.roles.size(), user.client_id.size()) > kTextMax) {
    return wrong("has more than 1024 bytes of roles or of a client id");
  }
  SKALD_RETURN_IF_ERROR(table_.find(key).empty() ? check_share(Kind::user) : Status());
  if (const std::string listed = listed_user_key(who->tenant, who->user);
      table_.find(listed) == kHidStoredUser)
    replace(listed, std::string(kHadRules));
  if (!before && user.deleted_ms != 0) {
    set_creation(table_, who->tenant, who->user,
                 {since_ms_of(wall_.of(user.deleted_ms) + 1, wall_ms_)}, changes_);
    // The former user could act until its deletion had reached all nodes, and the new one may act
    // at a node whose time is behind. Halfway is the farthest from both. But no deletion takes
    // longer than kDeletionMs, and a user of the files may have had the name since.
    constexpr std::uint64_t kDeletionMs = 30'000;
    user.deleted_ms = allows(level_, Feature::owners)
                          ? 0
                          : std::clamp(std::midpoint(user.deleted_ms, edit.now_ms), user.deleted_ms,
                                       user.deleted_ms + kDeletionMs);
  }
  if (!before) {
    const bool was_deleted = is_deleted(edit.login);
    change_owners(*who, [&](Owners& owners) {
      if (was_deleted && owners.periods.empty()) owners.end_period(Owners::Standing::ended);
      if (!user.credential().text().empty()) owners.follow(Row{});
      owners.is_settled = false;
    });
  }
  replace_user(table_, key, user.encode(level_), changes_);
  return {};
}

/// Changes the user's record of owners, and those that it has for single client ids.
void AccountEditor::change_owners(const Identity& who, absl::FunctionRef<void(Owners&)> change) {
  if (!allows(level_, Feature::owners)) return;
  const auto store = [&](std::string_view name, Owners& owners) {
    change(owners);
    store_owners(table_, name, owners, changes_);
    return true;
  };
  const std::string name = who.tenant + "/" + who.user;
  Owners owners = owners_of(table_, name);
  store(name, owners);
  scan_owners(table_, name + '\0', {}, store);
}

Result<std::size_t> AccountEditor::decide_owners(const OwnerDecision& decision) {
  const Result<std::string> login = login_of(decision.name);
  SKALD_RETURN_IF_ERROR(login);
  const std::string prefix = spelled_out(*login);
  std::size_t count = 0;
  scan_owners(table_, prefix, {}, [&](std::string_view name, Owners& owners) {
    if (!decision.is_prefix && name.size() > prefix.size() && name[prefix.size()] != '\0')
      return false;
    // The name may move to the database, where only its next login would find it.
    if (owners.holds() && decision.standing == Owners::Standing::own && owners.row.proof == 0 &&
        users_.has_database_logins() && !users_.database()->login.has(config::Query::clientid))
      owners.row = {proof_of(0, Source::row), false, std::string(Owner::of_name(name).user)};
    if (owners.holds()) owners.decide(decision.standing);
    if (decision.admits_keys && !std::exchange(owners.retired, {}).empty())
      owners.end_period(Owners::Standing::own);  // as news for the nodes that have the keys
    count += store_owners(table_, name, owners, changes_);
    return count < kDecidedMax;
  });
  if (count == 0 && decision.standing == Owners::Standing::ended && !decision.is_prefix &&
      !owners_of(table_, prefix).listings.empty())
    return about("user", decision.name, "has not left: a node's files or the database have it");
  return count;
}

Status AccountEditor::give_roles(StoredUser& user, std::string_view roles) {
  const std::vector<std::string_view> names = pieces_of(roles == "-" ? "" : roles, ',');
  if (names.empty()) {
    if (roles.empty() && user.roles.empty()) return {};
    // The role `none` binds no client id, so it alone would let the user take new ones (P11).
    const Policy before = users_.policy_of_roles(user.roles);
    const auto binds = [](const RuleSet* set) { return !set->client_ids.empty(); };
    if (before.why_none != nullptr || std::ranges::any_of(before.sets, binds))
      user.disabled = has_disabled_ = true;
    roles = kRoleNone;
  }
  for (const std::string_view role : names) {
    if (role == kRoleNone && names.size() > 1)
      return about("role", role, "cannot be combined with others");
    if (role == kRoleNone || !table_.find(records::key_of(Kind::role, role)).empty()) continue;
    if (role != kRoleAll) return about("role", role, "does not exist; `role set` makes it");
  }
  user.roles = roles;
  return {};
}

Status AccountEditor::delete_user(const std::string& login, bool forgets, std::uint64_t now_ms) {
  const Result<Identity> who = identity_of(login);
  SKALD_RETURN_IF_ERROR(who);
  const std::string key = stored_user_key(who->tenant, who->user);
  const User user = users_.resolve(who->tenant, who->user);
  const auto end_owner = [](Owners& owners) { owners.end_period(Owners::Standing::ended); };
  if (forgets) {
    if (!table_.find(key).empty()) change_owners(*who, end_owner);
    const bool was_listed = erase(listed_user_key(who->tenant, who->user), "user", login).ok();
    if (table_.find(key).empty())
      return was_listed ? Status() : about("user", login, "does not exist");
    if (const std::string added = creation_key(who->tenant, who->user); !table_.find(added).empty())
      changes_.push_back({added});
    replace_user(table_, key, "", changes_);
    return {};
  }
  // A user that has left the files is refused without a record so far.
  const Owners owners = owners_of(table_, key.substr(1));
  const bool has_left =
      user.state == User::withdrawn || (owners.holds() && owners.listings.empty());
  if (!user.stored && !(has_left && table_.find(key).empty())) return no_such_user(login);
  change_owners(*who, end_owner);
  replace_user(table_, key, StoredUser::deleted(now_ms).encode(level_), changes_);
  return {};
}

Status check_role(const std::string& name, const std::string& rules) {
  if (!is_plain_name(name) || name == "-" || name.contains(',')) {
    return Error{"a role's name has 1 to 1024 bytes, no comma, and no control characters"};
  }
  if (rules.size() > AccountEditor::kRulesMax)
    return about("role", name, "has more than 64 KiB of rules");
  if (name == kRoleNone) return about("role", name, "is built in");
  const auto parsed = parse_role(rules);
  return parsed ? Status() : parsed.error();
}

Status AccountEditor::set_role(const std::string& name, const std::string& rules) {
  if (name == kRoleAll && table_.find(records::key_of(Kind::role, name)).empty())
    return about("role", name, "is built in");
  SKALD_RETURN_IF_ERROR(check_role(name, rules));
  SKALD_RETURN_IF_ERROR(check_level_of_role(rules, level_));
  changes_.push_back({records::key_of(Kind::role, name), rules});
  return {};
}

Status AccountEditor::delete_role(const std::string& name) {
  if (name == kRoleAll || name == kRoleNone) return about("role", name, "is built in");
  if (std::ranges::count(pieces_of(users_.default_roles().joined(), ','), name) > 0)
    return about("role", name, "is a default role in the node's configuration");
  std::string_view holder;
  table_.scan(records::key_of(Kind::user), {}, [&](std::string_view user, std::string_view value) {
    const std::string_view roles = StoredUser::decode(value).roles;
    if (roles.contains(name) && std::ranges::count(pieces_of(roles, ','), name) > 0) {
      holder = user;
    }
    return holder.empty();
  });
  if (!holder.empty()) return about("user", holder, "still has this role");
  exclude_race(name, true, name);
  return erase(records::key_of(Kind::role, name), "role", name);
}

// -- tenants

bool AccountEditor::is_tenant_of_files(const std::string& name) const {
  return name == kDefaultTenant || users_.tenants_of_files().contains(name) ||
         std::ranges::any_of(
             files_.tenants,
             [&name](const auto& one) { return one.is_of_file && one.name == name; }) ||
         (users_.tenant_state(name).empty() && !table_.find(limits_key(name)).empty());
}

Status AccountEditor::keep_tenant(const std::string& name) {
  const std::string_view state = users_.tenant_state(name);
  if (state.empty() ? !is_tenant_of_files(name) : is_deleted_tenant(state)) return add_tenant(name);
  if (state.empty()) replace(records::key_of(Kind::tenant, name), std::string(kTenantEnabled));
  return {};
}

Status AccountEditor::add_tenant(const std::string& name) {
  if (!is_tenant_name(name)) {
    return Error{
        "a tenant's name is 1 to 64 letters, digits, _, - or ., and must not begin with - or ."};
  }
  const std::string key = records::key_of(Kind::tenant, name);
  const std::string_view state = table_.find(key);
  if (awaits_purge(state)) {
    return about("tenant", name,
                 "is still being purged; try again when `tenants --deleted` shows it as purged");
  }
  if (state != kTenantPurged && (is_tenant_of_files(name) || !state.empty())) {
    return about("tenant", name, "exists already");
  }
  replace(key, std::string(kTenantEnabled));
  if (Creation next = creation_of(table_, name); next.since_ms != 0 || !state.empty()) {
    next.since_ms = since_ms_of(next.since_ms, wall_ms_);
    set_creation(table_, name, {}, next, changes_);
  }
  return erase_tokens_of(name);
}

Status AccountEditor::enable_tenant(const std::string& name, bool enabled) {
  const std::string key = records::key_of(Kind::tenant, name);
  if (table_.find(key).empty()) {
    return about("tenant", name, is_tenant_of_files(name) ? kOfFiles : "was not added");
  }
  if (is_deleted_tenant(table_.find(key)))
    return about("tenant", name, "is deleted; `tenant add` makes it again");
  replace(key, std::string(enabled ? kTenantEnabled : kTenantDisabled));
  return {};
}

Status AccountEditor::delete_tenant(const std::string& name, bool forgets) {
  if (is_tenant_of_files(name)) return about("tenant", name, kOfFiles);
  const std::string key = records::key_of(Kind::tenant, name);
  if (table_.find(key).empty() || (is_deleted_tenant(table_.find(key)) && !forgets))
    return about("tenant", name, "does not exist");
  const auto names_it = [&name](const auto& tables) {
    return std::ranges::any_of(tables, [&name](const auto& one) { return one.tenant == name; });
  };
  if (names_it(files_.queues) || names_it(files_.streams) || names_it(files_.sinks) ||
      names_it(files_.bridges))
    return about("tenant", name,
                 "still has a sink or bridge, or a [[queue]] or [[stream]] in a file");
  if (names_it(files_.listeners)) return about("tenant", name, "still has a [[listener]]");
  bool has_users = false;
  table_.scan(stored_user_key(name, ""), {}, [&](auto, std::string_view value) {
    has_users = !StoredUser::decode(value).is_deleted();
    return !has_users;
  });
  if (has_users) return about("tenant", name, "still has users");
  exclude_race(name, true, name);
  SKALD_RETURN_IF_ERROR(erase_tokens_of(name));
  table_.scan(records::key_of(Kind::limit, name + "/"), {}, [this](std::string_view limit, auto) {
    changes_.push_back({records::key_of(Kind::limit, limit)});
    return true;
  });
  if (!table_.find(limits_key(name)).empty()) replace(limits_key(name), "");
  table_.scan(records::key_of(Kind::setting, "mute/"), {}, [&](std::string_view mute, auto) {
    if (mute.substr(mute.find('/', mute.find('/') + 1) + 1).starts_with(name + "/"))
      // See mqtt/operations/problems/mutes.h.
      changes_.push_back({records::key_of(Kind::setting, mute)});
    return true;
  });
  set_creation(table_, name, {}, {wall_ms_ + 1, forgets}, changes_);
  std::string mark(kTenantDeleted);
  mark.append(" ").append(std::to_string(records::version_of(table_)));
  replace(key, mark.append(forgets ? kTenantForgets : ""));
  return {};
}

// -- tokens

Result<config::ApiToken> restrictions_of(const std::string& name, std::string_view record) {
  record.remove_prefix(std::min(record.find(' '), record.size()));
  return config::read_api_token(name + " publish" + std::string(record));
}

bool AccountEditor::is_tenant_active(const std::string& name) const {
  const std::string_view state = table_.find(records::key_of(Kind::tenant, name));
  return state.empty() ? is_tenant_of_files(name) : state == kTenantEnabled;
}

/// Keeps a tenant's tokens from passing to a later tenant of that name. Adding a tenant needs this,
/// too: its predecessor may have been in a file, or have got a token while it was being deleted.
Status AccountEditor::erase_tokens_of(const std::string& tenant) {
  for (const std::string& entry : files_.admin.tokens) {
    if (const auto token = config::read_api_token(entry); token && token->tenant == tenant)
      return about("token", token->name,
                   "names this tenant; first remove it from [admin] tokens on all nodes");
  }
  end_tokens_of(table_, tenant, changes_);
  return {};
}

Status AccountEditor::check_token_name(const std::string& name) const {
  const auto is_named = [&name](const std::string& entry) { return entry.starts_with(name + " "); };
  const bool is_stored = !table_.find(records::key_of(Kind::token, name)).empty();
  if (is_stored || std::ranges::none_of(files_.admin.tokens, is_named)) return {};
  return about("token", name, kOfFiles);
}

/// `rest` is the record after its role.
Status AccountEditor::set_token(const std::string& name, const std::string& role,
                                const std::string& rest) {
  if (role != kTokenDisabled && std::ranges::count(config::kRoleNames, role) == 0) {
    return Error{"a token's role is read, watch, operate, publish, send or disabled"};
  }
  const auto token = role == kTokenDisabled ? restrictions_of(name, role + rest)
                                            : config::read_api_token(name + " " + role + rest);
  SKALD_RETURN_IF_ERROR(token);
  replace(records::key_of(Kind::token, name), role + rest);
  return {};
}

Status AccountEditor::add_token(const std::string& name, const std::string& role,
                                const std::string& hash, const std::string& tenant,
                                const std::string& topics, const std::string& lasts,
                                std::uint64_t wall_ms) {
  if (name.contains(' ') || !config::read_api_token(name + " read " + hash)) {
    return Error{"a token's name has up to 64 visible ASCII characters, and no spaces"};
  }
  SKALD_RETURN_IF_ERROR(check_token_name(name));
  if (!table_.find(records::key_of(Kind::token, name)).empty())
    return about("token", name, "exists already");
  const Result<std::string> restrictions =
      config::restrictions_text(tenant, topics, lasts, wall_ms);
  SKALD_RETURN_IF_ERROR(restrictions);
  if (!tenant.empty()) {
    if (!is_tenant_active(tenant)) return about("tenant", tenant, "does not exist, or is disabled");
    // Rewrite the tenant's record, so that the command fails if the tenant is deleted meanwhile.
    const std::string key = records::key_of(Kind::tenant, tenant);
    if (!table_.find(key).empty()) replace(key, std::string(kTenantEnabled));
  }
  forget_token_use(table_, name, changes_);
  return set_token(name, role, " " + hash + *restrictions);
}

Status AccountEditor::change_token(const std::string& name, const std::string& role) {
  if (name.contains(' ')) return about("token", name, "does not exist");
  SKALD_RETURN_IF_ERROR(check_token_name(name));
  const std::string_view before = table_.find(records::key_of(Kind::token, name));
  const std::size_t end_of_role = before.find(' ');
  if (end_of_role == before.npos) return about("token", name, "does not exist");
  return set_token(name, role, std::string(before.substr(end_of_role)));
}

Status AccountEditor::delete_token(const std::string& name) {
  if (name.contains(' ')) return about("token", name, "does not exist");
  SKALD_RETURN_IF_ERROR(check_token_name(name));
  forget_token_use(table_, name, changes_);
  return erase(records::key_of(Kind::token, name), "token", name);
}

// -- bans

/// Gives the ban the editor's only tenant, or fails if it reaches further. `names`: see key_of().
Status AccountEditor::confine(Ban& ban, Claims& names) const {
  if (only_tenant_.empty()) return {};
  if (ban.kind == "address")
    return Error{"the ban of an address holds in all tenants, and this token is confined to one"};
  std::string named(ban.tenant);
  if (ban.kind == "user" && named.empty()) {
    names = claims_of_login(ban.name);
    named = names.tenant.value_or("");
    ban.name = names.user;
  }
  ban.tenant = only_tenant_;
  return confine_tenant(named, only_tenant_);
}

/// Fills in the ban's tenant, and returns the key of its record. If a user is banned without a
/// tenant, the name is parsed as "user" or "tenant/user". `ban` then points into `names`, so
/// `names` must outlive it.
Result<std::string> AccountEditor::key_of(Ban& ban, Claims& names) const {
  SKALD_RETURN_IF_ERROR(confine(ban, names));
  if (ban.kind == "address") {
    if (!ban.tenant.empty()) return Error{"an address is banned in all tenants; omit the tenant"};
    return ban.key();
  }
  if (ban.kind == "user" && ban.tenant.empty()) {
    names = claims_of_login(ban.name);
    if (const Account* account = users_.by_login(ban.name))
      names.tenant = account->identity->tenant;
    if (names.tenant) ban.tenant = *names.tenant;
    ban.name = names.user;
  }
  if (ban.tenant.empty()) ban.tenant = kDefaultTenant;
  if (!is_tenant_name(ban.tenant)) return about("tenant", ban.tenant, "cannot exist");
  return ban.key();
}

Status AccountEditor::ban(Ban ban, std::uint64_t now_ms) {
  Claims names;
  const Result<std::string> key = key_of(ban, names);
  SKALD_RETURN_IF_ERROR(key);
  if (std::max(ban.name.size(), ban.reason.size()) > kTextMax) {
    return Error{"the name and the reason of a ban have at most 1024 bytes each"};
  }
  // Reject an unknown tenant, because a ban under a mistyped name would have no effect.
  if (!ban.tenant.empty() && !users_.admits_unlisted() && !users_.has_tenant(ban.tenant) &&
      !is_tenant_of_files(std::string(ban.tenant))) {
    return about("tenant", ban.tenant, "does not exist");
  }
  table_.scan(records::key_of(Kind::ban), {}, [&](std::string_view name, std::string_view value) {
    if (!Ban::decode(value).holds(now_ms)) replace(records::key_of(Kind::ban, name), "");
    return changes_.size() < kEndedBansAtOnce;
  });
  // A ban that replaces one, or erases expired ones, takes no room.
  const bool grows = changes_.empty() && table_.find(*key).empty();
  SKALD_RETURN_IF_ERROR(grows ? check_share(Kind::ban) : Status());
  if (const std::string_view old = table_.find(*key);
      ban.reason.empty() && !old.empty() && Ban::decode(old).holds(now_ms))
    ban.reason = Ban::decode(old).reason;
  changes_.push_back({*key, ban.encode(level_)});
  return {};
}

Status AccountEditor::unban(Ban ban) {
  Claims names;
  const Result<std::string> key = key_of(ban, names);
  return key ? erase(*key, "ban of", ban.name) : Status(key.error());
}

}  // namespace skald::auth
