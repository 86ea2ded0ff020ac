// Answers the questions of admin::Handler::records from a node's files and records.
//
// Pure, but for the secrets that it generates. The rules are those of auth::AccountEditor.
#pragma once

#include <cstdint>
#include <optional>

#include "actors/admin/questions.h"
#include "config/options.h"
#include "mqtt/auth/directory.h"
#include "mqtt/records/command.h"

namespace skald::admin {

struct Accounts {
  const auth::Directory& users;  ///< with the records
  const config::Options& files;
  std::uint64_t now_ms = 0;  ///< since 1970
};

/// Absent: the question is a command.
std::optional<Answer> list_accounts(const Question& question, const Accounts& accounts);
/// The answer holds when `changes` are committed. After a Refused, there are none. Requires: a
/// password in the command has been replaced by its hash.
Answer edit_accounts(const Question& command, const Accounts& accounts, records::Changes& changes);

/// Of a command that has a password in clear; otherwise null.
UserFields* with_password(Question& command);
/// Replaces it by its hash, which takes tens of milliseconds.
Status hash_password(UserFields& user);

}  // namespace skald::admin
