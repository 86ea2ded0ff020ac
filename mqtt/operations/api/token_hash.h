// The hash under which `[admin] tokens` lists an API token.
#pragma once

#include <string>
#include <string_view>

namespace skald::api {

/// Returns the token's SHA-256 hash in hexadecimal.
std::string hash_of(std::string_view token);

}  // namespace skald::api
