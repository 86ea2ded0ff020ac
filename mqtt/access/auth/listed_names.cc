#include "mqtt/access/auth/listed_names.h"

#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/token_uses.h"

namespace skald::auth {
namespace {

constexpr const char* kTokenListed = "listed";
constexpr const char* kTokenRevoked = "revoked";

/// `rest` is "TENANT/HASH", or a beginning of that.
std::string listed_token_key(const std::string& rest) {
  return records::key_of(records::Kind::listed, "token/" + rest);
}

}  // namespace

std::string listed_user_key(std::string_view tenant, std::string_view user) {
  return records::key_of(records::Kind::listed, "user/").append(tenant).append("/").append(user);
}

void list_tokens(const records::Table& table, const std::vector<std::string>& entries,
                 records::Changes& changes) {
  for (const std::string& entry : entries) {
    const auto token = config::read_api_token(entry);
    if (!token || token->tenant.empty()) continue;
    const std::string key = listed_token_key(token->tenant + "/" + token->hash);
    if (table.find(key).empty()) changes.push_back({key, kTokenListed, ""});
  }
}

void end_tokens_of(const records::Table& table, const std::string& tenant,
                   records::Changes& changes) {
  for (const auto& [name, record] : table.all(records::Kind::token)) {
    if (const auto token = restrictions_of(name, record); token && token->tenant == tenant) {
      changes.push_back({records::key_of(records::Kind::token, name), "", record});
      forget_token_use(table, name, changes);
    }
  }
  table.scan(listed_token_key(tenant + "/"), {}, [&changes](std::string_view name, auto) {
    changes.push_back({records::key_of(records::Kind::listed, name), kTokenRevoked});
    return true;
  });
}

void end_tokens_of_files_tenant(const records::Table& table, const std::string& tenant,
                                records::Changes& changes) {
  if (tenant != kDefaultTenant &&
      table.find(records::key_of(records::Kind::tenant, tenant)).empty())
    end_tokens_of(table, tenant, changes);
}

std::vector<std::string> revoked_tokens(const records::Table& table) {
  std::vector<std::string> all;
  table.scan(listed_token_key(""), {}, [&all](std::string_view name, std::string_view value) {
    if (value == kTokenRevoked) all.emplace_back(name.substr(name.rfind('/') + 1));
    return true;
  });
  return all;
}

}  // namespace skald::auth
