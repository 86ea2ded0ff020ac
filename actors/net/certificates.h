// The TLS material of one listener, read from its files: certificates, key, client authority,
// revocation list.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors::net {

struct Certificates {
  std::shared_ptr<SSL_CTX> context;
  std::string file;         // of the certificate
  std::int64_t ends_s = 0;  // when the first of the files' certificates expires, by the wall clock
  std::vector<std::string> warnings;
};

/// The error names the file and says what is wrong with it.
Result<Certificates> load_certificates(const config::Listener& listener);

/// When it expires, in seconds since 1970.
std::int64_t expiry_of(const X509* certificate);
/// Empty: it has none.
std::string common_name_of(const X509* certificate);

/// The name of the user in a client's verified certificate; empty: there is none, or no name of the
/// wanted kind.
std::string user_of(const SSL* connection, config::UserFrom from);

}  // namespace skald::actors::net
