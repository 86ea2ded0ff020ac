// Sets OpenSSL up for TLS 1.2 and 1.3 with pre-shared keys, for listeners and bridges. The rules
// are in config/shared_keys.h and config/key_claim.h.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "config/base/result.h"
#include "config/options.h"
#include "config/shared_keys.h"

namespace skald::actors::net {

/// Reads the listener's `psk_file`. The error names the file and line.
Result<config::SharedKeys> read_shared_keys(const config::Listener& listener);
/// Makes a server offer only suites with keys. Requires: its certificate, if any, is loaded; the
/// app data of each of its connections is a config::KeyClaim.
void require_keys(SSL_CTX* context, const std::string& hint);
/// True if the finished handshake has used a pre-shared key. Requires: sessions cannot be resumed.
bool has_used_key(const SSL* connection);
/// Returns `context`, set up as a client that accepts only servers with the same key. The result
/// owns the key, and must outlive its connections.
std::shared_ptr<SSL_CTX> with_key(std::shared_ptr<SSL_CTX> context, std::string identity,
                                  std::string key);

}  // namespace skald::actors::net
