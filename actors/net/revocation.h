// Revocation lists (RFC 5280, 5), for the certificates of clients and of nodes.
//
// The lists live in the certificate store of an SSL_CTX. Every certificate of a chain is looked up,
// so revoking an intermediate authority revokes all its certificates. The lookup checks neither the
// signature nor the dates of a list, because the operator supplied the list and it can only deny
// access.
#pragma once

#include <openssl/ssl.h>

#include <string>

#include "config/base/result.h"

namespace skald::actors::net {

/// Adds the lists of a `revoked_file` to the context. The error names the file.
Status load_revocations(const std::string& file, SSL_CTX* context);

/// An OpenSSL verify callback that refuses revoked certificates.
int refuse_revoked(int verified, X509_STORE_CTX* check);

/// True if the revocation lists in `context` revoke a certificate in the peer's chain. The lists
/// may have been reloaded since the handshake. False if the peer has not presented a chain yet. No
/// signatures are checked, so this is fast enough to run on all connections of a loop.
bool is_revoked(const SSL* connection, SSL_CTX* context);

}  // namespace skald::actors::net
