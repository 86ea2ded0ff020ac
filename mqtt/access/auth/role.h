// The rules of a role: lines of `allow|deny ACTION FILTER`. The first matching line decides.
// Lines of `allow client-id PATTERN` limit the client ids. Lines of `limit NAME NUMBER` set the
// UserLimits.
//
// Pure. The record of a role holds this text. docs/guides/users.md lists the actions.
#pragma once

#include <optional>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/access/auth/rights.h"

namespace skald::auth {

/// The built-in roles, which allow everything and nothing.
inline constexpr std::string_view kRoleAll = "all";
inline constexpr std::string_view kRoleNone = "none";

/// The names of the UserLimits in a role's text.
inline constexpr std::string_view kStoredBytesLimit = "stored-bytes-per-second";
inline constexpr std::string_view kDelayedMessagesLimit = "delayed-messages";

/// Fails if a cluster of this level must not store the text, because its older nodes would refuse
/// the role's users.
Status check_level_of_role(std::string_view text, std::uint32_t level);
/// Parses the text of a new role. The error names the rule that is wrong.
Result<RuleSet> parse_role(std::string_view text);
/// Parses the record of a role; the result is empty if it is unreadable. It tolerates wrong
/// placeholders (rights.h says what they match), which records of level 1 may have.
std::optional<RuleSet> read_role(std::string_view name, std::string_view text);

}  // namespace skald::auth
