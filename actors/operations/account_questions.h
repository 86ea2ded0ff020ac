// The questions and commands about users, roles, tenants, tokens and bans, and their answers.
//
// This file is a part of questions.h. The fields are explained by the descriptors in
// account_questions.cc.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/operations/record.h"

namespace skald::admin {

struct NamePage {
  std::string prefix{};
  std::string after{};
  std::uint64_t limit = 100;
};
struct Named {
  std::string name{};
};
struct UserFields {
  std::string name{};
  std::string password{};
  std::string hash{};
  bool generate = false;
  std::string roles{};
  std::string client_id{};
};
struct TokenFields {
  std::string name{};
  std::string role{};
};

struct ListUsers : NamePage {};
struct AddUser : UserFields {};
struct ChangeUser : UserFields {};
struct DisableUser : Named {};
struct EnableUser : Named {};
struct DeleteUser : Named {};
struct ImportUsers {
  std::string lines{};
  std::string roles{};
  bool generate = false;
  std::uint64_t first_line = 1;
};
struct ListRoles : NamePage {};
struct SetRole {
  std::string name;
  std::string rules;
};
struct DeleteRole : Named {};
struct ListTenants : NamePage {};
struct AddTenant : Named {};
struct DisableTenant : Named {};
struct EnableTenant : Named {};
struct DeleteTenant : Named {};
struct ListTokens {};
struct AddToken : TokenFields {};
struct ChangeToken : TokenFields {};
struct DeleteToken : Named {};
struct ListBans : NamePage {};
struct Unban {
  std::string kind;
  std::string name;
  std::string tenant;
};
struct Ban : Unban {
  std::uint64_t seconds = 0;
  std::string reason;
};

struct UserInfo {
  std::string name;    ///< "tenant/user"
  std::string source;  ///< "file" or "stored"
  std::string login;   ///< "password", "secret" or "none"
  bool disabled = false;
  std::string roles{};
  std::string client_id{};
  SKALD_RECORD(name, source, login, disabled, roles, client_id)
};
struct Users {
  std::vector<UserInfo> users;
  bool more = false;
  SKALD_RECORD(users, more)
};

struct RoleInfo {
  std::string name;
  std::string rules;  ///< one rule per line
  SKALD_RECORD(name, rules)
};
struct Roles {
  std::vector<RoleInfo> roles;
  bool more = false;
  SKALD_RECORD(roles, more)
};

struct TenantInfo {
  std::string name;
  std::string source;  ///< "file" or "stored"
  bool disabled = false;
  SKALD_RECORD(name, source, disabled)
};
struct Tenants {
  std::vector<TenantInfo> tenants;
  bool more = false;
  SKALD_RECORD(tenants, more)
};

struct TokenInfo {
  std::string name;
  std::string source;  ///< "file" or "stored"
  std::string role;    ///< the role's name, or "disabled"
  SKALD_RECORD(name, source, role)
};
struct Tokens {
  std::vector<TokenInfo> tokens;
  SKALD_RECORD(tokens)
};

struct BanInfo {
  std::string kind;
  std::string tenant;
  std::string name;
  std::uint64_t until_ms = 0;  ///< when the ban ends, in ms since 1970; 0: never
  std::string reason;
  SKALD_RECORD(kind, tenant, name, until_ms, reason)
};
struct Bans {
  std::vector<BanInfo> bans;
  std::string next;  ///< pass as `after` to get the next page; empty on the last page
  SKALD_RECORD(bans, next)
};

struct SecretMade {
  std::string name;
  std::string secret;
  SKALD_RECORD(name, secret)
};
/// The answer to a successful command. The node keeps only hashes of the secrets, so it cannot show
/// them again.
struct Saved {
  std::string text;
  std::vector<SecretMade> secrets{};
  SKALD_RECORD(text, secrets)
};

}  // namespace skald::admin
