// Tokens of the HTTP API, as `[admin] tokens` lists them:
//
//   NAME ROLE HASH [tenant=TENANT] [expires=SECONDS] [topics=FILTER,FILTER...]
//
// Pure. A token has 256 random bits, so nobody can guess one from its hash, and a plain SHA-256 is
// enough.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::config {

/// `read` allows queries but shows no payloads, `watch` adds payloads and live messages, and
/// `operate` adds all commands. `publish` allows only the command of that name, and `send` only
/// the commands to devices, with their receipts.
enum class Role : std::uint8_t { read, watch, operate, publish, send };
inline constexpr std::array<std::string_view, 5> kRoleNames = {"read", "watch", "operate",
                                                               "publish", "send"};

constexpr bool has_topics(Role role) { return role == Role::publish || role == Role::send; }

constexpr bool includes(Role held, Role needed) {
  return held == needed || held == Role::operate || (held == Role::watch && needed == Role::read);
}

struct ApiToken {
  std::string name;  ///< identifies the token in the log
  Role role = Role::read;
  std::string hash;      ///< SHA-256 of the token, 64 hexadecimal digits in lower case
  std::string tenant{};  ///< the only tenant that the token reaches; empty: all, and the cluster
  std::vector<std::string> topics{};  ///< filters; empty unless has_topics()
  std::uint64_t expires_s = 0;        ///< since 1970; 0: never
  bool is_person = false;  ///< a login through a proxy (mqtt/access/auth/operator_logins.h)
  /// The wall time at which a person's token was signed; 0 if it does not tell. The API gives
  /// other tokens the time from which their tenant counts (mqtt/access/auth/creations.h).
  std::uint64_t signed_ms = 0;

  bool has_expired(std::uint64_t wall_ms) const {
    return expires_s != 0 && expires_s <= wall_ms / 1000;
  }
};

constexpr std::string_view name_of(Role role) { return kRoleNames[static_cast<std::size_t>(role)]; }

Result<ApiToken> read_api_token(std::string_view entry);
/// Returns the text that follows the hash in an entry. `topics` are separated by commas. Each
/// argument may be empty. `lasts` is a duration such as 90d, from `wall_ms` on. read_api_token()
/// checks the topics.
Result<std::string> restrictions_text(const std::string& tenant, const std::string& topics,
                                      const std::string& lasts = {}, std::uint64_t wall_ms = 0);

}  // namespace skald::config
