// TLS towards other servers: whom this node trusts, and the certificate that it shows.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "config/base/result.h"

namespace skald::actors::net {

struct TrustFiles {
  std::string ca_file;           // empty, and no ca_dir: the authorities that the system trusts
  std::string ca_dir;            // authorities under the names that `openssl rehash` gives them
  std::string certificate_file;  // empty: none is shown
  std::string key_file;          // empty: in certificate_file
};

/// For TlsLayer. Reads the files as they are now; the error names the file.
Result<std::shared_ptr<SSL_CTX>> load_trust(const TrustFiles& files);

}  // namespace skald::actors::net
