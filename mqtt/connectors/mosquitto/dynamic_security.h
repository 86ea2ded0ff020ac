// Translates the file of Mosquitto's dynamic security plug-in into roles and users.
//
// The translation does no I/O. Each user gets its own roles, then those of its groups, in the order
// in which Mosquitto checks them, and finally a role that holds the file's defaults.
// docs/guides/mosquitto.md lists where Skald behaves differently from Mosquitto.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::mosquitto {

struct DynamicSecurity {
  std::map<std::string, std::string> roles;  ///< role name -> rules (mqtt/access/auth/role.h)
  std::string users;                         ///< lines for auth::parse_user_line()
  std::vector<std::string> warnings;
};

/// An error names the client or role that cannot be imported, and never shows a password hash.
Result<DynamicSecurity> read_dynamic_security(std::string_view text);

}  // namespace skald::mosquitto
