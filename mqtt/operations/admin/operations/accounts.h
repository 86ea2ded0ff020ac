// Answers operators' questions and commands about users, roles, tenants, tokens and bans
// (admin::Handler::records), using the node's configuration files and stored records.
//
// These functions are pure. auth::AccountEditor decides which edits are valid.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "config/base/release.h"
#include "config/base/wall_time.h"
#include "config/options.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/operations/users.h"

namespace skald::admin {

/// Gives bits that nobody can guess.
using RandomBits = std::function<std::uint64_t()>;

struct Accounts {
  const auth::Directory& users;  ///< users from both the files and the stored records
  const config::Options& files;
  std::uint64_t now_ms = 0;  ///< node time
  WallTime wall{};
  std::uint32_t level = kOldestLevel;  ///< the cluster's level
  std::string tenant{};       ///< the only tenant that the requester may see and change; empty: all
  RandomBits random{};        ///< for new secrets
  bool doubts_clock = false;  ///< the wall clock may be wrong, so no end is stored by it
};

/// Answers a read-only question. Returns nullopt for a command; see edit_accounts().
std::optional<Answer> list_accounts(const Question& question, const Accounts& accounts);
/// Computes the `changes` that carry out the command. Send the returned answer only after they are
/// committed. A refused command produces no changes.
/// Requires: any password in the command has been replaced by its hash.
Answer edit_accounts(const Question& command, const Accounts& accounts, records::Changes& changes);

/// The effects of such changes on users, roles, tenants, tokens and bans, without their losses.
Differences plan_of(const records::Changes& changes, const Accounts& accounts);

/// Returns the command's user fields if they contain a clear-text password; otherwise null.
UserFields* with_password(Question& command);
/// Replaces the password by its hash, which takes tens of milliseconds.
Status hash_password(UserFields& user, const RandomBits& random);

}  // namespace skald::admin
