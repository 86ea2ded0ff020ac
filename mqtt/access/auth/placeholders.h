// Fills a client's names into a topic or filter, as the rules of rights.h do. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace skald::auth {

/// Replaces `${username}` and `${clientid}`. Returns nothing if a name that is needed is empty, has
/// a `/`, `+` or `#`, or would put a `$` first.
std::optional<std::string> with_names(std::string_view text, std::string_view user,
                                      std::string_view client_id);

/// A listener's mount point for this client. Returns nothing if with_names() does, or if the result
/// is too long or no UTF-8.
std::optional<std::string> mount_point_for(std::string_view pattern, std::string_view user,
                                           std::string_view client_id);

}  // namespace skald::auth
