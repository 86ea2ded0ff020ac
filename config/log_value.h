// Makes text that a client has chosen safe for a log line.
//
// Values that clients choose (ids, user names, topics) are cut at 256 bytes. White space, control
// characters, brackets, single quotes and backslashes in them are written as \xNN. So a client can
// neither forge a line nor get another address banned, because a fail2ban pattern that contains
// white space or a bracket never matches inside such a value.
#pragma once

#include <string>
#include <string_view>

namespace skald::logged {

std::string escaped(std::string_view text);

}  // namespace skald::logged
