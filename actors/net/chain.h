// Judges the certificate chains of clients and of nodes, by authorities and revocation lists (RFC
// 5280, 5): in the handshake, and again after a reload.
//
// The lists live in the certificate store of an SSL_CTX. Every certificate of a chain is looked up,
// so revoking an intermediate authority revokes all its certificates. The lookup checks neither the
// signature nor the dates of a list, because the operator supplied the list and it can only deny
// access.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "config/base/free_by.h"
#include "config/base/result.h"

namespace skald::actors::net {

/// Adds the lists of a `revoked_file` to the context. The error names the file.
Status load_revocations(const std::string& file, SSL_CTX* context);

/// An OpenSSL verify callback that refuses revoked certificates.
int refuse_revoked(int verified, X509_STORE_CTX* check);

/// Like refuse_revoked(), but it trusts a listed intermediate authority without its root, and
/// takes a revocation list whose date lies ahead.
int verify_client(int verified, X509_STORE_CTX* check);

using ChainCheck = std::unique_ptr<X509_STORE_CTX, FreeBy<X509_STORE_CTX_free>>;
/// Verifies the chain from `certificate` to an authority of `context`, as its handshakes do. It
/// ignores dates, and revocation lists that are missing. The error text is OpenSSL's.
Result<ChainCheck> check_chain(X509* certificate, STACK_OF(X509) * intermediates, SSL_CTX* context);

/// Why `context`, which may have been reloaded since the handshake, no longer trusts the client's
/// certificate: a literal, or null. Null if it has shown none. Signatures are checked only if an
/// authority of its chain has left the file.
const char* why_client_untrusted(const SSL* connection, SSL_CTX* context);

}  // namespace skald::actors::net
