// All users and their permissions: an immutable snapshot, created at each reload.
//
// Pure. Accounts come from the configuration's [[user]] tables and from a password file; rules come
// from the tables or an ACL file. A login name is "user" or "tenant/user"; accounts can also be
// found by tenant and user. Loops share the snapshot; it never changes.
//
// Each loop calls with() to add the users, roles and tenants that operators have stored at run time
// (the *records*). A user in a file hides a stored user of the same name.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/database.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/default_roles.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/login_answer.h"
#include "mqtt/access/auth/owners.h"
#include "mqtt/access/auth/password.h"
#include "mqtt/access/auth/rights.h"
#include "mqtt/access/auth/scram_keyring.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/auth/token.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

struct Account {
  std::string origin;  // where it is defined: "node.toml:12"
  std::string login;   // the name in CONNECT
  IdentityRef identity;
  PasswordHash password;
  // The account's own rules. If absent, those of the ACL file apply, if there is such a file.
  std::optional<RuleSet> rules;
};

/// Rules of an ACL file. Users are listed by login name, with or without their tenant.
struct AccessList {
  struct User {
    std::string origin;  // the file and line that list the user, such as "acl:7"
    RuleSet rules;
  };

  RuleSet anonymous;
  std::map<std::string, User, std::less<>> users;
  RuleSet everyone;  // the rules of the `pattern` lines, which apply to all users
};

struct DirectorySource {
  bool allow_anonymous = false;  // allow anonymous clients from anywhere, not just from loopback
  std::vector<Account> accounts{};
  /// True if a password file is configured. Logins are then checked even if the file lists no
  /// users.
  bool users_meant = false;
  std::optional<AccessList> access_list{};
  /// If set, a certificate can log in a user that has no account. Such a user is treated like an
  /// account that has no rules of its own.
  bool certified_users = false;
  bool keyed_users = false;  ///< a listener takes users from the identities of pre-shared keys
  /// Those identities, each with a digest of its key.
  std::vector<std::pair<std::string, std::uint64_t>> keys{};
  bool anonymous_listeners = false;     // some listener always admits anonymous clients
  bool unrestricted_listeners = false;  // some listener has `anonymous = "unrestricted"`
  // The rules for checking tokens. If null, tokens are treated as ordinary passwords.
  TokenRulesRef tokens{};
  TokenRulesRef operator_tokens{};  // the same for operator_logins.h
  bool login_service = false;       // an HTTP service is configured to check logins
  bool rights_service = false;      // an HTTP service is configured to check topic permissions
  config::DatabaseRef database{};   // null: none is configured
  DefaultRoles default_roles{};
  std::string rights_digest{};  ///< of all that these files say about rights
  std::uint64_t seed = 0;  // randomizes which account stands in for an unknown name; see decoy()
  // The version of this set of users and rules. Rights that were compiled for a different version
  // must be recompiled.
  std::uint64_t version = 0;
};

/// The rules of one identity, and where they come from. Valid while the directory and the identity
/// live.
struct Policy {
  std::vector<const RuleSet*> sets{};  ///< empty: it may do nothing
  std::string_view roles{};            ///< the roles among them, comma-separated
  bool by_default = false;             ///< it has no rules of its own, so default roles apply
  const char* why_none = nullptr;      ///< set if it may not even connect; a string literal
};

/// A user's state, merged from all sources. Valid while the directory lives.
struct User {
  enum State : std::uint8_t {
    present,
    unlisted,   ///< it has no account, but a certificate, key, token, service or row may admit it
    unknown,    ///< no source of this node has it
    withdrawn,  ///< it has left the files, and would otherwise gain rights (listed_names.h)
    shut_out,   ///< it is anonymous or unrestricted, and no listener admits that
    deleted,    ///< an operator has deleted it or its tenant, and has not added it again (P11)
  };

  State state = present;
  const Account* account = nullptr;    ///< set if a file has it, which hides a stored user
  std::optional<StoredUser> stored{};  ///< set if it was added at run time
  bool is_disabled = false;            ///< it or its tenant is disabled, deleted or withdrawn
  /// The database cannot log it in: it is a stored user with a credential, or an account with rules
  /// or a tenant of its own. Those stay refused when they are deleted (P11).
  bool hides_row = false;

  /// True if it may return to its sessions, at least when it is enabled again.
  bool exists() const { return state <= unlisted; }
  /// True if another node may have it, or it may return to this one.
  bool is_missing() const { return state == unknown || state == withdrawn; }
};

class Directory {
 public:
  /// Validates the source and builds a directory. On failure, the error lists every problem and its
  /// origin, one per line. At a reload, `before` is the directory that this one replaces.
  static Result<std::shared_ptr<const Directory>> make(DirectorySource source,
                                                       const Directory* before = nullptr);

  /// Returns, in O(1), a directory with the same file-based users and with `table` as its stored
  /// users, roles and tenants. The result is not thread-safe. If it `keeps_roles`, it shares
  /// the parsed roles with this one, which must be of the same thread and have no other roles.
  std::shared_ptr<const Directory> with(records::TableRef table, bool keeps_roles = false) const;
  const records::TableRef& records() const { return records_; }
  /// The only function that knows which source of users wins.
  User resolve(std::string_view tenant, std::string_view user) const;
  /// Where the client's login comes from, unless that is the database.
  Source source_of(const Identity& identity) const;
  /// The passwords and pre-shared keys of the files, by Owner::name().
  using ListedNames = absl::btree_multimap<std::string, Proof, std::less<>>;
  const ListedNames& listed_names() const { return files_->listed; }
  Proofs proofs_of(std::string_view name) const;
  /// The identity of the stored user that has this StoredUser::fingerprint; null if there is none.
  IdentityRef by_fingerprint(std::string_view fingerprint) const;
  /// If the identity has logged in by its user's old credential: StoredUser::old_end_ms().
  std::optional<std::uint64_t> valid_until_ms(const Identity& identity, WallTime wall) const;
  /// Checks the client against the records of user, tenant and roles. Returns the reason to refuse
  /// it (a string literal such as "the user is disabled"), or null if there is none. This applies
  /// to every login method.
  const char* why_barred(const Identity& identity, std::string_view client_id) const;
  /// Appends about `most` of the records (listed_names.h) that the files' users still need.
  void list_users(std::size_t most, records::Changes& changes) const;
  /// The rules of the user itself, without those that came with its login.
  Policy policy_of_user(const Identity& identity) const;

  /// Finds an account that is defined in a file. Returns null if there is none.
  const Account* by_login(std::string_view login) const;
  const Account* by_user(std::string_view tenant, std::string_view user) const;
  /// Picks an account to stand in for an unknown name. The password is checked against that
  /// account's hash, so that the refusal takes as long as for a known name. A name always gets the
  /// same account.
  /// Requires: has_accounts().
  const Account& decoy(std::string_view login) const;
  /// Like decoy(), but also chooses among the stored users, and returns the hash.
  PasswordHash decoy_hash(std::string_view login) const;

  const ScramKeyring& scram_keyring() const { return files_->scram_keyring; }

  /// The value of the tenant's record (stored_user.h); empty if it has none.
  std::string_view tenant_state(std::string_view tenant) const;
  /// True if some user belongs to this tenant, or an operator has added it.
  bool has_tenant(std::string_view tenant) const;
  /// The names of up to `most` tenants: those of has_tenant(), and that of anonymous clients if any
  /// are admitted.
  std::set<std::string> some_tenants(std::size_t most) const;
  const std::set<std::string, std::less<>>& tenants_of_files() const { return files_->tenants; }
  const std::vector<Account>& accounts() const { return files_->source.accounts; }
  bool has_accounts() const { return !files_->source.accounts.empty(); }
  /// True if the user name in CONNECT is checked. That is the case if accounts, a password file,
  /// tokens or a login service are configured, or if an operator has ever stored a user.
  bool is_guarded() const {
    return files_->source.users_meant || has_accounts() || has_vouchers() || has_had_users_;
  }
  /// The number of users, including the records of deleted ones.
  std::size_t size() const {
    return files_->source.accounts.size() + records_->count(records::Kind::user);
  }
  bool admits_anonymous(bool loopback) const {
    return files_->source.allow_anonymous || (loopback && !is_guarded());
  }
  /// Makes the identity of a client that was authenticated by a certificate, a token or an HTTP
  /// service. If the claims name no tenant, it is taken from the account with the same login name.
  /// Returns null if the names are invalid, or the login method is not configured.
  IdentityRef identify(Claims claims) const;
  /// Turns the answer of a token check or an HTTP service into a verdict. Requires: the answer is
  /// not `ignore`.
  ConnectVerdict verdict_on(const LoginAnswer& answer) const;
  const TokenRulesRef& tokens() const { return files_->source.tokens; }
  const TokenRulesRef& operator_tokens() const { return files_->source.operator_tokens; }
  bool has_login_service() const { return files_->source.login_service; }
  bool has_rights_service() const { return files_->source.rights_service; }
  const config::DatabaseRef& database() const { return files_->source.database; }
  bool has_database_logins() const { return database() && database()->login.is_set(); }
  /// True if the database has rights for this client, which have not been read.
  bool lacks_rows(const Identity& identity) const;
  /// True if tokens, an HTTP service or a database can introduce users of any tenant, with rules of
  /// their own.
  bool has_vouchers() const { return tokens() || has_login_service() || has_database_logins(); }
  /// True if a client may have rights that are known only while it is connected, or only at its
  /// node, because the nodes' files differ.
  bool has_outside_rights() const {
    return has_vouchers() || has_rights_service() || database() || files_differ_;
  }
  /// Appends the changes that tell the other nodes which rights the files of this one give.
  void list_rights(NodeId node, absl::FunctionRef<bool(NodeId)> is_former,
                   records::Changes& changes) const;
  /// True if users without an account can log in, by any of those, a certificate or a key.
  bool admits_unlisted() const {
    return accepts(kByCertificate) || accepts(kByKey) || has_vouchers();
  }
  /// The identity of all anonymous clients.
  const IdentityRef& anonymous() const { return anonymous_; }
  /// The identity of all clients of unrestricted listeners; null if there is no such listener.
  const IdentityRef& unrestricted() const { return unrestricted_; }
  /// True if the login that produced this identity is no longer valid: the user is gone, its
  /// password or tenant has changed, or its login method (including anonymous access) is no longer
  /// allowed.
  bool is_stale(const Identity& identity, bool loopback) const;

  /// True if an ACL file, a role, a default role or an account with rules of its own exists.
  /// Rules that come from a token or an HTTP service are not considered.
  bool restricts() const;
  Policy policy_of(const Identity& identity) const;
  Policy policy_of_roles(std::string_view roles) const;
  const DefaultRoles& default_roles() const { return files_->source.default_roles; }
  bool has_access_list() const { return files_->source.access_list.has_value(); }
  std::uint64_t files_version() const { return files_->source.version; }
  std::uint64_t version() const { return files_->source.version + records_version_; }
  /// Warnings about probable mistakes, one line each, for the log.
  const std::vector<std::string>& warnings() const { return files_->warnings; }

 private:
  /// Everything that comes from the configuration, password and ACL files. It is constant after
  /// make(), and shared with the directories that with() returns.
  struct Files {
    DirectorySource source;
    ScramKeyring scram_keyring;
    absl::flat_hash_map<std::string, std::size_t> by_login;
    // The index of each account in `source.accounts`, keyed by tenant + NUL + user.
    absl::flat_hash_map<std::string, std::size_t> by_user;
    std::set<std::string, std::less<>> tenants;
    std::map<const Account*, RuleSet> access;  // each account's rules from the ACL file
    // The names ("tenant/user") that reloads have removed from the files, and that a certificate,
    // token or service could otherwise log in with more rights than before.
    std::set<std::string> removed;
    ListedNames listed;
    std::vector<std::string> warnings;
  };

  explicit Directory(DirectorySource source) { files_->source = std::move(source); }
  bool is_withdrawn(std::string_view tenant, std::string_view user, bool is_stored) const;
  void inherit(const Directory& before);
  const RuleSet* listed_rules(const Identity& identity, const Account* account) const;
  bool accepts(std::uint64_t voucher) const;
  void index(std::string& errors);
  void assign_access();
  void warn(std::string line);

  std::shared_ptr<Files> files_ = std::make_shared<Files>();
  RuleSet everything_{.everything = true};
  IdentityRef anonymous_ = std::make_shared<const Identity>(
      Identity{.tenant = std::string(kDefaultTenant), .user = {}, .credential = 0});
  IdentityRef unrestricted_;
  records::TableRef records_ = std::make_shared<const records::Table>();
  std::uint64_t records_version_ = 0;
  bool has_had_users_ = false;
  bool files_differ_ = false;
  // The parsed rules of each role, by name. A role is parsed on first use.
  using Roles = std::map<std::string, std::optional<RuleSet>, std::less<>>;
  std::shared_ptr<Roles> roles_ = std::make_shared<Roles>();
};
using DirectoryRef = std::shared_ptr<const Directory>;

/// Makes an account's identity from its login name and, if given, its tenant. The error says what
/// is wrong with the names.
Result<IdentityRef> make_identity(std::string_view login, std::string_view tenant,
                                  const PasswordHash& password);

/// Returns the Identity::credential of a stored user, which changes with its password or secret.
std::uint64_t credential_of(const Credential& credential);

}  // namespace skald::auth
