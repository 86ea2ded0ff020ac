// The rules of a role: lines of `allow|deny ACTION FILTER`. The first matching line decides.
//
// Pure. The record of a role holds this text. docs/guides/users.md lists the actions.
#pragma once

#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/auth/rights.h"

namespace skald::auth {

/// Parses a role's text into one or more rule sets. The error names the rule that is wrong.
Result<std::vector<RuleSet>> parse_role(std::string_view text);

}  // namespace skald::auth
