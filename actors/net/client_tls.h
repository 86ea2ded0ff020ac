// TLS for outgoing connections: the CAs that this node trusts, and the certificate that it
// presents.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "config/base/result.h"

namespace skald::actors::net {

struct TrustFiles {
  std::string ca_file;           // if this and ca_dir are empty, the system's CAs are trusted
  std::string ca_dir;            // a directory of CA certificates, prepared by `openssl rehash`
  std::string certificate_file;  // empty: present no client certificate
  std::string key_file;          // empty: the key is in certificate_file
  std::string psk_identity{};    // if set, the key `psk` replaces all certificates
  std::string psk{};             // in hex
};

/// Builds a context for TlsLayer from the current files. The error names the file.
Result<std::shared_ptr<SSL_CTX>> load_trust(const TrustFiles& files);

}  // namespace skald::actors::net
