// Revocation lists (RFC 5280, 5), for the certificates of clients and of nodes.
//
// The lists live in the certificate store of an SSL_CTX. Every certificate of a chain is looked up,
// so a revoked intermediate authority takes all its certificates with it. The lookup checks neither
// the signature nor the dates of a list: the operator has supplied it, and it can only refuse.
#pragma once

#include <openssl/ssl.h>

#include <string>

#include "config/base/result.h"

namespace skald::actors::net {

/// Adds the lists of a `revoked_file` to the context. The error names the file.
Status load_revocations(const std::string& file, SSL_CTX* context);

/// A verify callback of OpenSSL: refuses a certificate that a list holds.
int refuse_revoked(int verified, X509_STORE_CTX* check);

/// Whether the lists of `context`, which may be newer than the connection, hold a certificate of
/// the chain that the peer has shown. False while it has shown none. Checks no signature, so it is
/// fast enough for all connections of a loop.
bool is_revoked(const SSL* connection, SSL_CTX* context);

}  // namespace skald::actors::net
