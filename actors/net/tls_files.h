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
/// Loads this node's certificate_file and key_file. If `key` is empty, the key is in the
/// certificate file.
Status load_identity(const std::string& certificate, const std::string& key, SSL_CTX* context);

}  // namespace skald::actors::net
