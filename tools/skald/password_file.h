// Changes one user of a password file, atomically.
//
// The file is read, changed and replaced under a lock of its folder, so concurrent calls do not
// lose each other's changes. The node's own parser checks the new file before it replaces the old
// one.
#pragma once

#include <string>

#include "config/base/result.h"
#include "mqtt/access/auth/password.h"

namespace skald::tools {

/// Checks that `user` is a valid name for a password file entry.
Status check_file_name(const std::string& user);
/// True if Mosquitto can read the file: it has users, and Mosquitto supports all their hash
/// formats. Mosquitto would drop a user with any other hash.
bool is_for_mosquitto(const std::string& path);
/// Sets the user's hash; creates the file if it is missing.
Status set_user(const std::string& path, const std::string& user, const auth::PasswordHash& hash);
/// Deletes the user. Fails if there is no such user.
Status remove_user(const std::string& path, const std::string& user);

}  // namespace skald::tools
