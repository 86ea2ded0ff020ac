// Decides what the result of a lookup (lookup.h) means for a client that connects, or is connected.
//
// Pure. The password has been verified before.
#pragma once

#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/lookup.h"

namespace skald::auth {

/// The lookup for the name and password of a CONNECT. Requires: Directory::has_database_logins().
Lookup lookup_of_login(const Directory& directory, const codec::Connect& connect,
                       std::string address);

/// The lookup for a client of another source. `${username}` is "TENANT/USER" outside the default
/// tenant, because otherwise namesakes would share their rows.
Lookup lookup_of_rights(const Directory& directory, const Identity& who, std::string client_id,
                        std::string address);

/// `known` is the client's present identity; it is null for a login by the database. On success,
/// the verdict's identity has `lookup`, and the rules of the rows. The refusal of a connected
/// client has an identity with the rights that remain, which decide about its will. A temporary
/// refusal means that nothing is known.
ConnectVerdict verdict_on_lookup(const Directory& directory, const Identity* known, Lookup lookup,
                                 const LookupResult& found);

/// A copy of the identity, with this lookup and these rules.
IdentityRef with_lookup(const Identity& identity, Lookup lookup, GivenRulesRef rules);

}  // namespace skald::auth
