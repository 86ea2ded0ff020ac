// Helpers that load PEM files into the SSL_CTX of a TLS server or client. Their errors name the
// file.
#pragma once

#include <openssl/ssl.h>

#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::actors::net {

/// Builds the error for a file, including OpenSSL's reason, and clears OpenSSL's errors. `setting`
/// is the configuration key that names the file, such as "ca_file".
Error tls_failure(std::string_view setting, const std::string& file, const char* what);
/// Fails for a missing or unreadable file, so that it is not reported as malformed.
Status check_readable(std::string_view setting, const std::string& file);
/// The password callback for PEM files. OpenSSL's own would wait for input from the terminal.
inline int no_password(char*, int, int, void*) { return -1; }
/// The error for a key that is not the certificate's. The arguments are those of load_identity().
Error wrong_key(const std::string& certificate, const std::string& key);
/// Loads this node's certificate_file and key_file, which must match. If `key` is empty, the key is
/// in the certificate file.
Status load_identity(const std::string& certificate, const std::string& key, SSL_CTX* context);
/// Lets two contexts shake hands in memory, which finds a `certificate` of the server that loads
/// but cannot serve: by its key's type, its purposes, or its lack of `host`, unless that is null.
/// It judges neither dates nor authorities.
Status try_handshake(const std::string& certificate, SSL_CTX* server, SSL_CTX* client,
                     const char* host = nullptr);

}  // namespace skald::actors::net
