// Tokens of the HTTP API, as `[admin] tokens` lists them: "NAME ROLE HASH".
//
// Pure. A token has 256 random bits, so nobody can guess one from its hash, and a plain SHA-256 is
// enough.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::config {

/// Each role includes those before it. `read` allows queries but shows no payloads, `watch` adds
/// payloads and live messages, and `operate` adds commands.
enum class Role : std::uint8_t { read, watch, operate };
inline constexpr std::array<std::string_view, 3> kRoleNames = {"read", "watch", "operate"};

struct ApiToken {
  std::string name;  ///< identifies the token in the log
  Role role = Role::read;
  std::string hash;  ///< SHA-256 of the token, 64 hexadecimal digits in lower case
};

constexpr std::string_view name_of(Role role) { return kRoleNames[static_cast<std::size_t>(role)]; }

Result<ApiToken> read_api_token(std::string_view entry);

}  // namespace skald::config
