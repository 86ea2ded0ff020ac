// Reads a password hash from the columns of a database or an export, where it may be bare
// hexadecimal with its salt apart.
//
// Pure and cheap: it derives no key. Errors never show the hash. The `algorithm` is one of:
// * "" or "salted": bare hexadecimal is the digest of its length, with the salt before or behind
//   the password. The salt is text, and may be empty.
// * "unsalted": the same, but the salt is ignored
// * "pbkdf2:DIGEST:ITERATIONS": bare hexadecimal is a key of PBKDF2
// * "plain": the stored text is the password
//
// Except with "plain", text in a format of password.h is read as such, and the trailing blanks of
// CHAR(n) columns do not count.
#pragma once

#include <string_view>

#include "config/base/result.h"
#include "mqtt/access/auth/password.h"

namespace skald::auth {

Status check_hash_algorithm(std::string_view algorithm);

/// Equal columns give equal hashes. It is an error if no password is valid: for an empty text, and
/// for Django's "!...".
Result<PasswordHash> read_stored_hash(std::string_view stored, std::string_view salt,
                                      std::string_view algorithm);

/// The password in a "plain" column. EMQX stores the salt before or behind it.
std::string_view plain_password(std::string_view stored, std::string_view salt);

}  // namespace skald::auth
