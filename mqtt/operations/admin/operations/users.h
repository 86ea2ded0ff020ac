// The operations (operation.h) on users, roles, API tokens and bans.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "config/base/duration.h"
#include "config/base/text.h"
#include "config/keys.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/permissions.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

struct SecretMade {
  std::string name;    ///< the user or token
  std::string secret;  ///< its secret, which is shown only now
  SKALD_RECORD(name, secret)
};

/// The answer to a successful command. The node keeps only hashes of the secrets, so it cannot show
/// them again.
struct Saved {
  std::string text;                     ///< what the command has done
  std::vector<SecretMade> secrets{};    ///< the secrets that it has made
  std::vector<std::string> left_out{};  ///< deleted users, which an import does not bring back
  std::vector<std::string> notes{};     ///< warnings for the operator
  SKALD_RECORD(text, secrets, left_out, notes)
};

inline std::string saved_text(const Saved& answer, const ClusterStatus&) {
  std::string text = answer.text + "\n";
  for (const std::string& note : answer.notes) text += "note: " + note + "\n";
  for (const SecretMade& one : answer.secrets) {
    text += "Its secret, which is shown only now: " + one.secret + "\n";
  }
  return text;
}

struct UserInfo {
  std::string name;    ///< the tenant and the user, such as "shop/bob"
  std::string source;  ///< where it is defined: one of "file", "stored" or "deleted"
  /// How it logs in: one of "password", "secret", "certificate", "access token" or "none".
  std::string login;
  bool disabled = false;    ///< its logins are refused
  std::string roles{};      ///< its roles, separated by commas
  std::string client_id{};  ///< the only client id that it may use; empty: any
  /// Its roles if it has no rules of its own. A listener or a login source may give it others.
  std::string default_roles{};
  std::string certificate{};       ///< the SHA-256 of its certificate, if it logs in by one
  std::uint64_t old_until_ms = 0;  ///< when its replaced secret ends, in ms since 1970; 0: none
  SKALD_RECORD(name, source, login, disabled, roles, client_id, default_roles, certificate,
               old_until_ms)
};

struct Users {
  std::vector<UserInfo> users;  ///< the users, by name
  bool more = false;            ///< there are more rows
  SKALD_RECORD(users, more)
};

struct ListUsers : AccountPage {
  using Answer = Users;
  static constexpr OperationInfo kInfo{
      .name = "users",
      .help = "list stored users and those from this node's files",
      .details = "A prefix without a slash refers to the default tenant.",
      .role = config::Role::read,
      .confinement = Confinement::by_accounts,
      .handler = {Handler::records}};

  static std::string view(const Users& answer, const ClusterStatus& status) {
    Rows rows = {{"USER", "SOURCE", "LOGIN", "STATE", "ROLES", "CLIENT ID"}};
    for (const UserInfo& one : answer.users) {
      rows.push_back(
          {config::escaped(one.name), one.source,
           one.login + (one.old_until_ms == 0
                            ? ""
                            : " (old one until " + time_text(one.old_until_ms) + ")"),
           one.disabled ? "disabled" : "enabled",
           or_dash(one.default_roles.empty() ? one.roles : one.default_roles + " (default)"),
           or_dash(one.client_id)});
    }
    return table(rows) + below({}, status, answer.more);
  }
};

/// The parameters that keep a replaced credential valid.
struct KeepOld {
  std::string keep_old{};
  bool until_end = false;

 protected:
  Parameters with_keep_old(Parameters all) {
    all.push_back(
        {"keep_old", as_word(&keep_old), "--keep-old",
         "the old secret stays valid until the new one is used, at most this long, such as 30d"});
    all.push_back({"until_end", &until_end, "--until-end",
                   "with --keep-old: for all that time, because several clients share the user"});
    return all;
  }
  Status check_keep_old() const {
    if (keep_old.empty()) return until_end ? Error{"until_end needs keep_old"} : Status();
    if (seconds_in(keep_old).value_or(0) > 0) return {};
    return Error{"keep_old: " + config::quoted(keep_old) + " is not a time like 15m, 24h or 30d"};
  }
};

struct UserFields {
  std::string name{};
  std::string password{};
  std::string hash{};
  bool generate = false;
  std::string roles{};
  std::string client_id{};
  std::string certificate{};
  bool access_token = false;

  Parameters parameters() {
    return {{"name", as_string(&name), "name",
             "login name, such as bob, or with its tenant shop/bob", kRequired},
            secret_parameter(
                {"password", as_string(&password), {}, "a password, which the node hashes"}),
            secret_parameter({"hash", as_string(&hash), {}, "a password hash from `skald passwd`"}),
            {"generate", &generate, "--generate", "make a secret; the default for a new user"},
            {"roles", as_name(&roles), "--roles",
             "comma-separated roles; all and none are built in, - is none"},
            {"client_id", as_string(&client_id), "--client-id",
             "the only client id that the user may use; - for any"},
            {"certificate", as_string(&certificate), "--certificate",
             "log in by this certificate: in PEM, or its SHA-256"},
            {"access_token", &access_token, "--access-token",
             "make a secret that the client sends as its user name"}};
  }
  Status check() const {
    if (int{!password.empty()} + int{!hash.empty()} + int{generate} + int{!certificate.empty()} +
            int{access_token} <=
        1)
      return {};
    return Error{"give only one of password, hash, generate, certificate and access_token"};
  }
};

struct AddUser : UserFields {
  using Answer = Saved;
  static constexpr OperationInfo kInfo{
      .name = "user-add",
      .help = "create a user, with a generated secret or a password",
      .details = "A user without roles follows the ACL file and the default role.",
      .role = config::Role::operate,
      .confinement = Confinement::by_login,
      .handler = {Handler::records}};

  static constexpr auto view = saved_text;
};

struct ChangeUser : UserFields, KeepOld {
  using Answer = Saved;
  static constexpr OperationInfo kInfo{
      .name = "user-change",
      .help = "give a user another secret, password, roles or client id",
      .details =
          "Omitted fields keep their values. A new password or secret closes the user's "
          "connections, unless `keep_old` is set.",
      .role = config::Role::operate,
      .confinement = Confinement::by_login,
      .handler = {Handler::records}};

  std::vector<std::string> seen{};

  Parameters parameters() { return with_keep_old(UserFields::parameters()); }
  Status check() const {
    const Status fields = UserFields::check();
    return fields ? check_keep_old() : fields;
  }
  static constexpr auto view = saved_text;
};

struct DisableUser : Named {
  static constexpr OperationInfo kInfo{.name = "user-disable",
                                       .help = "close a user's connections, and refuse new ones",
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_login,
                                       .handler = {Handler::records}};
};

struct EnableUser : Named {
  static constexpr OperationInfo kInfo{.name = "user-enable",
                                       .help = "let a disabled user log in again",
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_login,
                                       .handler = {Handler::records}};
};

struct DeleteUser : Deletion {
  static constexpr OperationInfo kInfo{.name = "user-delete",
                                       .help = "delete a user, and refuse its name from now on",
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_login,
                                       .handler = {Handler::records}};
};

/// Names users that have left the files or the database.
struct LeftUsers {
  using Answer = Done;

  std::string name{};
  bool prefix = false;

  Parameters parameters() {
    return {{"name", as_string(&name), "name", "login name, such as bob or shop/bob", kRequired},
            {"prefix", &prefix, "--prefix", "all names that begin so, such as default/"}};
  }
};

struct AdoptUser : LeftUsers {
  static constexpr OperationInfo kInfo{
      .name = "user-adopt",
      .help = "give what a user has left to whoever has its name",
      .details = "That is its sessions, wills and delayed messages.",
      .role = config::Role::operate,
      .confinement = Confinement::by_login,
      .handler = {Handler::records}};

  bool keys = false;

  Parameters parameters() {
    Parameters all = LeftUsers::parameters();
    all.push_back({"keys", &keys, "--keys", "also admit the pre-shared keys of deleted users"});
    return all;
  }
};

struct DisownUser : LeftUsers {
  static constexpr OperationInfo kInfo{
      .name = "user-disown",
      .help = "erase what a user has left, and keep its name in use",
      .details = "That is its sessions, wills and delayed messages.",
      .role = config::Role::operate,
      .confinement = Confinement::by_login,
      .handler = {Handler::records}};
};

struct ImportUsers : KeepOld {
  using Answer = Saved;
  static constexpr OperationInfo kInfo{
      .name = "user-import",
      .help = "create or change many users",
      .details = "Imports up to 1000 lines. If one is invalid, none is imported.",
      .role = config::Role::operate,
      .confinement = Confinement::by_accounts,
      .handler = {Handler::records}};

  std::string lines{};
  std::string roles{};
  bool generate = false;
  std::uint64_t first_line = 1;

  Parameters parameters() {
    return with_keep_old(
        {secret_parameter({"lines",
                           text_up_to(&lines, 128 << 10),
                           {},
                           "one user a line: NAME:HASH, a name such as bob with `generate`, or a "
                           "JSON object with "
                           "name, hash, certificate, access_token, roles, client_id and disabled",
                           kRequired}),
         {"roles", as_name(&roles), "--roles", "roles for users whose lines name none"},
         {"generate", &generate, "--generate",
          "each name gets a secret; it must be new, or with --keep-old exist"},
         {"first_line", any_number(&first_line), {}, "the number of the first line, for errors"}});
  }
  Status check() const { return check_keep_old(); }
  static constexpr auto view = saved_text;
};

struct UsersInUse {
  std::vector<std::string> users;  ///< once for each client, but at most twice
  SKALD_RECORD(users)
};

/// Internal: finds which of these users have one connected client, and which have several.
struct FindUsersInUse {
  using Answer = UsersInUse;
  static constexpr OperationInfo kInfo{.name = "users_in_use",
                                       .handler = {Handler::parts, Handler::loops, Handler::all}};

  std::vector<std::string> users{};  ///< as "tenant/user"

  Parameters parameters() { return {{"users", derived_list(&users)}}; }
  void merge(UsersInUse& whole, UsersInUse& part) const {
    part.users.insert(part.users.end(), whole.users.begin(), whole.users.end());
    std::ranges::sort(part.users);
    whole.users.clear();
    for (std::string& one : part.users) {
      if (whole.users.size() < 2 || whole.users.end()[-2] != one)
        whole.users.push_back(std::move(one));
    }
  }
};

struct RoleInfo {
  std::string name;   ///< the role's name
  std::string rules;  ///< its rules, one in each line
  SKALD_RECORD(name, rules)
};

struct Roles {
  std::vector<RoleInfo> roles;  ///< the roles, by name
  bool more = false;            ///< there are more rows
  SKALD_RECORD(roles, more)
};

struct ListRoles : NamePage {
  using Answer = Roles;
  static constexpr OperationInfo kInfo{.name = "roles",
                                       .help = "the roles of users, with their rules",
                                       .role = config::Role::read,
                                       .handler = {Handler::records}};

  static std::string view(const Roles& answer, const ClusterStatus& status) {
    Rows rows = {{"ROLE", "RULE"}};
    for (const RoleInfo& one : answer.roles) {
      for (const std::string_view rule : pieces_of(one.rules, '\n')) {
        rows.push_back({config::escaped(one.name), config::escaped(rule)});
      }
    }
    return table(rows) + below({}, status, answer.more);
  }
};

struct SetRole {
  static constexpr OperationInfo kInfo{
      .name = "role-set",
      .help = "create a role, or replace its rules",
      .details =
          "One rule per line. The first matching rule decides; if none matches, access is "
          "denied.",
      .role = config::Role::operate,
      .handler = {Handler::records}};

  std::string name;
  std::string rules;
  std::vector<std::string> seen{};

  Parameters parameters() {
    return {
        {"name", as_string(&name), "name", "its name, such as device", kRequired},
        {"rules", as_string(&rules), "rules",
         "each is \"allow|deny publish|subscribe|all FILTER\", such as \"allow all home/%u/#\"; "
         "%u and %c "
         "stand for user and client id. Or \"limit stored-bytes-per-second|delayed-messages N\"",
         kRequired}};
  }
};

struct DeleteRole : Named {
  static constexpr OperationInfo kInfo{.name = "role-delete",
                                       .help = "delete a role that no user has",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};
};

struct TokenInfo {
  std::string name;      ///< the token's name
  std::string source;    ///< where it is defined: one of "file" or "stored"
  std::string role;      ///< one of "read", "watch", "operate", "publish", "send" or "disabled"
  std::string tenant{};  ///< the only tenant that it reaches; empty: all
  std::string topics{};  ///< the filters of the roles publish and send, separated by commas
  std::uint64_t expires_ms = 0;  ///< when it expires, in ms since 1970; 0: never
  bool expired = false;          ///< that time has passed
  std::uint64_t used_ms = 0;     ///< its last use, to a minute, in ms since 1970; 0: none
  SKALD_RECORD(name, source, role, tenant, topics, expires_ms, expired, used_ms)
};

struct Tokens {
  std::vector<TokenInfo> tokens;  ///< the stored tokens, and those of this node's file
  SKALD_RECORD(tokens)
};

struct ListTokens {
  using Answer = Tokens;
  static constexpr OperationInfo kInfo{.name = "tokens",
                                       .help = "the tokens of the HTTP API",
                                       .role = config::Role::read,
                                       .handler = {Handler::records}};

  static std::string view(const Tokens& answer, const ClusterStatus&) {
    Rows rows = {
        {"TOKEN", "SOURCE", "ROLE", "TENANT", "TOPICS", "EXPIRES (UTC)", "LAST USE (UTC)"}};
    const auto time = [](std::uint64_t ms) { return ms == 0 ? "never" : time_text(ms); };
    for (const TokenInfo& one : answer.tokens)
      rows.push_back({one.name, one.source, one.role, or_dash(one.tenant), or_dash(one.topics),
                      one.expired ? "expired" : time(one.expires_ms), time(one.used_ms)});
    return table(rows);
  }
};

struct TokenFields {
  static constexpr std::string_view kRoles[] = {"read",    "watch", "operate",
                                                "publish", "send",  "disabled"};

  std::string name{};
  std::string role{};
};

struct AddToken : TokenFields {
  using Answer = Saved;
  static constexpr OperationInfo kInfo{
      .name = "token-add",
      .help = "create a token for the page and the HTTP API of all nodes",
      .role = config::Role::operate,
      .handler = {Handler::records}};

  std::string tenant{};
  std::string topics{};
  std::string expires{};

  Parameters parameters() {
    return {
        {"name", as_string(&name), "name",
         "the token's user or purpose for the log, such as grafana", kRequired},
        {"role", one_of(&role, kRoles), "--role",
         "read (if absent), watch, operate, publish or send", !kRequired, "read"},
        {"tenant", as_name(&tenant), "--tenant", "confine the token to this tenant"},
        {"topics", as_string(&topics), "--topics",
         "for the roles publish and send: comma-separated topic filters"},
        {"expires", as_word(&expires), "--expires", "time after which it is refused, such as 90d"}};
  }
  static constexpr auto view = saved_text;
};

struct ChangeToken : TokenFields {
  static constexpr OperationInfo kInfo{.name = "token-change",
                                       .help = "give a token another role, or disable it",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};

  std::vector<std::string> seen{};

  Parameters parameters() {
    return {{"name", as_string(&name), "name", "its name, such as grafana", kRequired},
            {"role", one_of(&role, kRoles), "role",
             "read, watch, operate, publish, send or disabled", kRequired}};
  }
};

struct DeleteToken : Named {
  static constexpr OperationInfo kInfo{.name = "token-delete",
                                       .help = "delete a token",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};
};

struct BanInfo {
  std::string kind;            ///< the thing that is banned: one of "client", "user" or "address"
  std::string tenant;          ///< the tenant of the client or user; empty for an address
  std::string name;            ///< the client id, user, address or network
  std::uint64_t until_ms = 0;  ///< when the ban ends, in ms since 1970; 0: never
  std::string reason;          ///< the operator's note
  SKALD_RECORD(kind, tenant, name, until_ms, reason)
};

struct Bans {
  std::vector<BanInfo> bans;  ///< the bans that are in force
  std::string next;           ///< pass as `after` to get the next page; empty on the last page
  SKALD_RECORD(bans, next)
};

struct ListBans : NamePage {
  using Answer = Bans;
  static constexpr OperationInfo kInfo{.name = "bans",
                                       .help = "the bans that are in force",
                                       .role = config::Role::read,
                                       .confinement = Confinement::by_accounts,
                                       .handler = {Handler::records}};

  static std::string view(const Bans& answer, const ClusterStatus&) {
    Rows rows = {{"KIND", "TENANT", "NAME", "UNTIL (UTC)", "REASON"}};
    for (const BanInfo& one : answer.bans) {
      rows.push_back({one.kind, or_dash(one.tenant), config::escaped(one.name),
                      one.until_ms == 0 ? "for ever" : time_text(one.until_ms),
                      or_dash(one.reason)});
    }
    return table(rows) +
           (answer.next.empty() ? "" : "There are more: --after " + answer.next + "\n");
  }
};

struct Unban {
  static constexpr OperationInfo kInfo{.name = "unban",
                                       .help = "end a ban",
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_accounts,
                                       .handler = {Handler::records}};

  std::string kind;
  std::string name;
  std::string tenant;

  Parameters parameters() {
    static constexpr std::string_view kKinds[] = {"client", "user", "address"};
    return {{"kind", one_of(&kind, kKinds), "kind", "client, user or address", kRequired},
            {"name", as_string(&name), "name",
             "a client id, a user, an address or a network, such as 192.0.2.0/24", kRequired},
            {"tenant", as_name(&tenant), "--tenant",
             "tenant of the client or user; \"default\" if absent"}};
  }
};

struct Ban : Unban {
  static constexpr OperationInfo kInfo{
      .name = "ban",
      .help = "ban a client id, user, address or network on all nodes",
      .details = "Its connections are closed; its sessions stay.",
      .role = config::Role::operate,
      .confinement = Confinement::by_accounts,
      .handler = {Handler::records}};

  std::uint64_t seconds = 0;
  std::string reason;
  std::vector<std::string> seen{};

  Parameters parameters() {
    Parameters all = Unban::parameters();
    all.push_back({"seconds", any_32_bits(&seconds), "--seconds",
                   "duration of the ban; permanent if absent or 0"});
    all.push_back({"reason", as_name(&reason), "--reason",
                   "a note for operators; the client does not see it"});
    return all;
  }
};

/// Internal: counts the connections that the ban of an address or network would close.
struct CountInNetwork {
  using Answer = Count;
  static constexpr OperationInfo kInfo{.name = "count_in_network",
                                       .handler = {Handler::parts, Handler::loops, Handler::all}};

  std::string network{};

  Parameters parameters() { return {{"network", as_string(&network)}}; }
  void merge(Count& whole, Count& part) const { whole.count += part.count; }
};

inline constexpr Task<ListDenials, ExplainPermission, TestLogin, ListUsers, AddUser, ChangeUser,
                      DisableUser, EnableUser, DeleteUser, AdoptUser, DisownUser, ImportUsers,
                      ListRoles, SetRole, DeleteRole, ListTokens, AddToken, ChangeToken,
                      DeleteToken, ListBans, Ban, Unban, FindUsersInUse, CountInNetwork>
    kUsersTask{"Users and access"};

}  // namespace skald::admin
