// Translates the password hashes of other programs into the formats of password.h, where they are
// only another spelling of the same computation.
//
// Pure. Knows Django, Werkzeug, ASP.NET Identity, Spring Security, passlib and mosquitto-go-auth.
// It checks no costs or sizes; PasswordHash::parse() does that. Errors never show the hash.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::auth {

/// Returns text that needs no translation, or is unknown, as it is.
Result<std::string> translate_hash(std::string_view text);

/// `salt` and `hash` are bytes.
std::string pbkdf2_text(std::string_view digest, std::string_view iterations, std::string_view salt,
                        std::string_view hash);
std::string salted_text(std::string_view digest, std::string_view salt, std::string_view hash);

}  // namespace skald::auth
