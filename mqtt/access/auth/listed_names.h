// The cluster's record of the users and tokens that nodes' files have listed.
//
// Pure. A name that leaves the files must not gain rights by that (P11), also if its node is
// stopped meanwhile. So the record is written while a file still has the name.
#pragma once

#include <string>
#include <string_view>

#include "config/api_token.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

// The values of a user's record. They count only on a node whose files lack the user.
/// It had its own rules or tenant, so no certificate, token or service admits the name.
inline constexpr std::string_view kHadRules = "rules";
/// The same, unless the ACL file still has its lines.
inline constexpr std::string_view kHadLines = "lines";
/// It has hidden a stored user, which counts as deleted.
inline constexpr std::string_view kHidStoredUser = "hid";

std::string listed_user_key(std::string_view tenant, std::string_view user);

/// Appends the records that are missing for those of `[admin] tokens` that belong to a tenant.
void list_tokens(const records::Table& table, const std::vector<std::string>& entries,
                 records::Changes& changes);
/// Deletes the tenant's stored tokens and revokes those of files, so that none passes to a later
/// tenant of that name.
void end_tokens_of(const records::Table& table, const std::string& tenant,
                   records::Changes& changes);
/// The same for a tenant that has left all files, unless it exists without them.
void end_tokens_of_files_tenant(const records::Table& table, const std::string& tenant,
                                records::Changes& changes);
/// The hashes of the revoked tokens of files.
std::vector<std::string> revoked_tokens(const records::Table& table);

}  // namespace skald::auth
