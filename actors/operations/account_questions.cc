// The descriptors of the questions and commands about users, roles, tenants, tokens and bans.
#include "actors/operations/descriptor.h"
#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/keys.h"
#include "mqtt/auth/stored_user.h"

namespace skald::admin {

namespace {

constexpr Handler kRecords{Handler::records};
constexpr const char* kUserName = "login name: USER or TENANT/USER";

Parameter secret_parameter(Parameter parameter) {
  parameter.is_secret = true;
  return parameter;
}

Parameters page_parameters(NamePage& q) {
  return {{"prefix", &q.prefix, "[prefix]", "beginning of the name"},
          {"after", &q.after, "--after", "last name of the previous page; for bans, its `next`"},
          limit_parameter(q.limit)};
}

Parameters name_parameters(Named& q) { return {{"name", &q.name, "name", "its name", kRequired}}; }

Parameters user_parameters(UserFields& q) {
  return {{"name", &q.name, "name", kUserName, kRequired},
          secret_parameter({"password", &q.password, {}, "a password, which the node hashes"}),
          secret_parameter({"hash", &q.hash, {}, "a password hash from `skald passwd`"}),
          {"generate", &q.generate, "--generate", "make a secret; the default for a new user"},
          {"roles", &q.roles, "--roles", "comma-separated role names; - for none"},
          {"client_id", &q.client_id, "--client-id",
           "the only client id that the user may use; - for any"}};
}

Status check_user(const UserFields& q) {
  if (int{!q.password.empty()} + int{!q.hash.empty()} + int{q.generate} <= 1) return {};
  return Error{"give only one of password, hash and generate"};
}

Parameters ban_parameters(Unban& q) {
  return {{"kind", &q.kind, "kind", "client, user or address", kRequired},
          {"name", &q.name, "name", "a client id, a user, an address or a network", kRequired},
          {"tenant", &q.tenant, "--tenant", "tenant of the client or user; \"default\" if absent"}};
}

std::string users_text(const Users& answer, const ClusterStatus& status) {
  Rows rows = {{"USER", "SOURCE", "LOGIN", "STATE", "ROLES", "CLIENT ID"}};
  for (const UserInfo& one : answer.users) {
    rows.push_back({config::escaped(one.name), one.source, one.login,
                    one.disabled ? "disabled" : "enabled", or_dash(one.roles),
                    or_dash(one.client_id)});
  }
  return table(rows) + below({}, status, answer.more);
}

std::string roles_text(const Roles& answer, const ClusterStatus& status) {
  Rows rows = {{"ROLE", "RULE"}};
  for (const RoleInfo& one : answer.roles) {
    for (const std::string_view rule : auth::pieces_of(one.rules, '\n')) {
      rows.push_back({config::escaped(one.name), config::escaped(rule)});
    }
  }
  return table(rows) + below({}, status, answer.more);
}

std::string tenants_text(const Tenants& answer, const ClusterStatus& status) {
  Rows rows = {{"TENANT", "SOURCE", "STATE"}};
  for (const TenantInfo& one : answer.tenants) {
    rows.push_back({one.name, one.source, one.disabled ? "disabled" : "enabled"});
  }
  return table(rows) + below({}, status, answer.more);
}

std::string tokens_text(const Tokens& answer, const ClusterStatus&) {
  Rows rows = {{"TOKEN", "SOURCE", "ROLE"}};
  for (const TokenInfo& one : answer.tokens) rows.push_back({one.name, one.source, one.role});
  return table(rows);
}

std::string bans_text(const Bans& answer, const ClusterStatus&) {
  Rows rows = {{"KIND", "TENANT", "NAME", "UNTIL (UTC)", "REASON"}};
  for (const BanInfo& one : answer.bans) {
    rows.push_back({one.kind, or_dash(one.tenant), config::escaped(one.name),
                    one.until_ms == 0 ? "for ever" : time_text(one.until_ms), or_dash(one.reason)});
  }
  return table(rows) + (answer.next.empty() ? "" : "There are more: --after " + answer.next + "\n");
}

std::string saved_text(const Saved& answer, const ClusterStatus&) {
  std::string text = answer.text + "\n";
  for (const SecretMade& one : answer.secrets) {
    text += "Its secret, which is shown only now: " + one.secret + "\n";
  }
  return text;
}

template <class Command>
Descriptor named_command(const char* name, std::string_view help) {
  return DescriptorOf<Command>{.name = name,
                               .help = help,
                               .role = config::Role::operate,
                               .handler = kRecords,
                               .parameters = name_parameters};
}

}  // namespace

// clang-format off
const std::vector<Descriptor> kAccountQuestions = {
  DescriptorOf<ListUsers, Users>{
    .name = "users", .help = "list stored users and those from this node's files",
    .details = "A prefix without a slash refers to the default tenant.",
    .role = config::Role::read, .handler = kRecords, .parameters = page_parameters,
    .view = users_text},

  DescriptorOf<AddUser, Saved>{
    .name = "user-add", .help = "create a user, with a generated secret or a password",
    .details = "A user without roles has the permissions of the ACL file, or all permissions if "
               "there is no such file.",
    .role = config::Role::operate, .handler = kRecords, .parameters = user_parameters,
    .check = check_user, .view = saved_text},

  DescriptorOf<ChangeUser, Saved>{
    .name = "user-change", .help = "give a user another secret, password, roles or client id",
    .details = "Omitted fields keep their values. A new password or secret closes the user's "
               "connections.",
    .role = config::Role::operate, .handler = kRecords, .parameters = user_parameters,
    .check = check_user, .view = saved_text},

  named_command<DisableUser>("user-disable", "close a user's connections, and refuse new ones"),
  named_command<EnableUser>("user-enable", "let a disabled user log in again"),
  named_command<DeleteUser>("user-delete", "delete a user, and close its connections"),

  DescriptorOf<ImportUsers, Saved>{
    .name = "user-import", .help = "create or change many users",
    .details = "Imports up to 1000 lines. If one is invalid, none is imported.",
    .role = config::Role::operate, .handler = kRecords,
    .parameters = [](ImportUsers& q) -> Parameters { return {
      secret_parameter({"lines", &q.lines, {}, "one user a line: NAME:HASH, or a JSON object with "
                        "name, hash, roles, client_id and disabled", kRequired}),
      {"roles", &q.roles, "--roles", "roles for users whose lines name none"},
      {"generate", &q.generate, "--generate", "the lines are new names; each gets a secret"},
      {"first_line", &q.first_line, {}, "the number of the first line, for errors"}}; },
    .view = saved_text},

  DescriptorOf<ListRoles, Roles>{
    .name = "roles", .help = "the roles of users, with their rules",
    .role = config::Role::read, .handler = kRecords, .parameters = page_parameters,
    .view = roles_text},

  DescriptorOf<SetRole>{
    .name = "role-set", .help = "create a role, or replace its rules",
    .details = "One rule per line. The first matching rule decides; if none matches, access is "
               "denied.",
    .role = config::Role::operate, .handler = kRecords,
    .parameters = [](SetRole& q) -> Parameters { return {
      {"name", &q.name, "name", "its name", kRequired},
      {"rules", &q.rules, "rules", "each is \"allow|deny publish|subscribe|all FILTER\"; %u and %c "
       "stand for user and client id", kRequired}}; }},

  named_command<DeleteRole>("role-delete", "delete a role that no user has"),

  DescriptorOf<ListTenants, Tenants>{
    .name = "tenants", .help = "list stored tenants and those from this node's files",
    .role = config::Role::read, .handler = kRecords, .parameters = page_parameters,
    .view = tenants_text},

  named_command<AddTenant>("tenant-add", "create a tenant; `limit` changes its settings"),
  named_command<DisableTenant>("tenant-disable", "close a tenant's connections, refuse new ones"),
  named_command<EnableTenant>("tenant-enable", "let a disabled tenant's clients in again"),
  named_command<DeleteTenant>("tenant-delete", "delete a tenant without users; its messages stay"),

  DescriptorOf<ListTokens, Tokens>{
    .name = "tokens", .help = "the tokens of the HTTP API",
    .role = config::Role::read, .handler = kRecords, .view = tokens_text},

  DescriptorOf<AddToken, Saved>{
    .name = "token-add", .help = "create a token for the page and the HTTP API of all nodes",
    .role = config::Role::operate, .handler = kRecords,
    .parameters = [](AddToken& q) -> Parameters { return {
      {"name", &q.name, "name", "the token's user or purpose, shown in the log", kRequired},
      {"role", &q.role, "--role", "read (if absent), watch or operate", !kRequired, "read"}}; },
    .view = saved_text},

  DescriptorOf<ChangeToken>{
    .name = "token-change", .help = "give a token another role, or disable it",
    .role = config::Role::operate, .handler = kRecords,
    .parameters = [](ChangeToken& q) -> Parameters { return {
      {"name", &q.name, "name", "its name", kRequired},
      {"role", &q.role, "role", "read, watch, operate or disabled", kRequired}}; }},

  named_command<DeleteToken>("token-delete", "delete a token"),

  DescriptorOf<ListBans, Bans>{
    .name = "bans", .help = "the bans that are in force",
    .role = config::Role::read, .handler = kRecords, .parameters = page_parameters,
    .view = bans_text},

  DescriptorOf<Ban>{
    .name = "ban", .help = "ban a client id, user, address or network on all nodes",
    .details = "Its connections are closed; its sessions stay.",
    .role = config::Role::operate, .handler = kRecords,
    .parameters = [](Ban& q) {
      Parameters all = ban_parameters(q);
      all.push_back({"seconds", &q.seconds, "--seconds",
                     "duration of the ban; permanent if absent or 0"});
      all.push_back({"reason", &q.reason, "--reason",
                     "a note for operators; the client does not see it"});
      return all; },
    .check = [](Ban& q) {
      return q.seconds > UINT32_MAX ? Error{"seconds must be at most 4294967295"} : Status(); }},

  DescriptorOf<Unban>{
    .name = "unban", .help = "end a ban",
    .role = config::Role::operate, .handler = kRecords, .parameters = ban_parameters},

  DescriptorOf<Kick, Kicked>{
    .name = "kick", .help = "close all connections of a tenant, or of one of its users",
    .details = "Their sessions stay, and they may connect again.",
    .role = config::Role::operate, .handler = {Handler::parts, Handler::loops, Handler::all},
    .parameters = [](Kick& q) -> Parameters { return {
      {"kind", &q.kind, "kind", "user or tenant", kRequired},
      {"name", &q.name, "name", "USER or TENANT/USER; or the tenant", kRequired}}; },
    .check = [](Kick& q) {
      const bool fits = (q.kind == "user" || q.kind == "tenant") && !q.name.empty();
      return fits ? Status() : Error{"say user or tenant, and its name"}; },
    .merge = [](Kicked& to, Kicked& from, const Kick&) { to.closed += from.closed; },
    .view = [](const Kicked& answer, const ClusterStatus& status) {
      return "connections closed: " + std::to_string(answer.closed) + "\n" +
             below(answer.scope, status, false); }},
};
// clang-format on

}  // namespace skald::admin
