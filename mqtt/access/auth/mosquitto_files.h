// Parses Mosquitto's password files and ACL files, with the same meaning as in Mosquitto.
//
// Pure: takes text. Reports every error with file and line. A single bad line rejects the whole
// file, so that half a file never admits anybody. Names may be "tenant/user".
//
// Rules are evaluated as in Mosquitto 2.0. A user's own lines take precedence over `pattern` lines,
// and within each group `deny` wins (rights.h). Skald is stricter in two ways:
// * `topic read` also limits subscriptions. A filter that matches no readable topic is refused.
// * A `pattern` grants nothing to a name that contains `/`. Otherwise the user "a/b" could reach
//   the topics of the user "a". The same goes for a name that would make the topic begin with `$`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

/// Parses a password file, which consists of "name:hash" lines. `#` begins a comment line.
Result<std::vector<Account>> parse_password_file(const std::string& file, std::string_view text);

/// Parses an ACL file. Its lines are `user NAME`, `topic [read|write|readwrite|deny] FILTER` or
/// `pattern [...] FILTER`. Topics before the first `user` apply to anonymous clients. A file
/// without any rule allows nothing.
Result<AccessList> parse_acl_file(const std::string& file, std::string_view text);

}  // namespace skald::auth
