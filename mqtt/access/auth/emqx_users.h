// Reads the users of EMQX's built-in database from its CSV or JSON format.
//
// Pure. The fields are `user_id`, `password_hash` with `salt` or else `password`, `is_superuser`
// and `namespace`. The file does not name its hash algorithm. Errors and notes never show a
// password or hash.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::auth {

struct EmqxOptions {
  /// "plain", "unsalted" or "pbkdf2:DIGEST:ITERATIONS". Empty: bcrypt, or the salted digest that
  /// has the length of the hash.
  std::string algorithm{};
  std::string superuser_roles{};  ///< empty: superusers become ordinary users, with a note
};

struct EmqxUser {
  std::size_t number = 0;  ///< its line of CSV, or its place in the JSON list, from 1
  std::string login{};
  std::string hash{};  ///< for PasswordHash::parse(); empty: the caller must hash `password`
  std::string password{};
  std::string roles{};  ///< empty: those of all other users

  /// The line for parse_user_line(). Empty if a text is not UTF-8.
  std::string line() const;
};

struct EmqxUsers {
  std::vector<EmqxUser> users;
  std::vector<std::string> notes;  ///< assumptions and omissions, for the operator
};

/// True if the text begins like a JSON list of objects, or with a CSV header that has `user_id`.
bool is_emqx_file(std::string_view text);
/// Checks the whole file. The error names the line or entry.
Result<EmqxUsers> read_emqx_users(std::string_view text, const EmqxOptions& options);

}  // namespace skald::auth
