// Adds TLS to the KJ stream between two nodes, using OpenSSL. Both sides present a certificate
// signed by the cluster's authority (actors/net/node_certificates.h).
//
// KJ's own TLS is not used, because it takes no revocation lists and hides the peer's certificate.
// All certificates share one DNS name, which the dialling side checks. Used only on the RPC thread.
#pragma once

#include <kj/async-io.h>
#include <openssl/ssl.h>

#include <cstdint>

#include "actors/rpc/connection.h"

namespace skald::actors {

enum class TlsSide : std::uint8_t { accepting, dialling };

/// Performs the handshake and returns the TLS stream. On failure, the promise is rejected with the
/// reason. The stream keeps the certificates that `context` has now.
kj::Promise<Stream> with_tls(Stream plain, SSL_CTX* context, TlsSide side);

}  // namespace skald::actors
