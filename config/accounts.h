// The tables of users and tenants: `[[user]]` and `[tenant.<name>]`.
//
// There can be any number of users and tenants, so they are not in the key table (config/keys.cc),
// and neither the environment nor flags can set them. The code here checks that each key is known
// and has a value of the right type. mqtt/access/auth checks topic filters and password hashes, and
// reports invalid ones with their place in the file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "config/setting.h"

namespace skald::config {

bool is_account_section(std::string_view section);
/// True if `name` has only characters that a tenant's name may have.
bool is_tenant_key(std::string_view name);

struct AccountTables {
  /// Adds one line to `errors` for each mistake.
  AccountTables(const Settings& settings, std::vector<std::string>& errors);

  std::vector<UserOptions> users;
  std::vector<TenantOptions> tenants;
};

/// The user as a TOML table on one line, with its password hash hidden.
std::string inline_table_of(const UserOptions& user);
/// Prints the users and tenants as TOML, with their password hashes hidden.
std::string print_accounts(const Options& options);
/// Returns the Markdown reference documentation for `[[user]]` and `[tenant.<name>]`.
std::string account_reference();

}  // namespace skald::config
