#include "actors/net/client_tls.h"

#include <openssl/err.h>

#include <filesystem>
#include <system_error>

#include "actors/net/psk.h"
#include "actors/net/tls_files.h"

namespace skald::actors::net {
namespace {

Status load_trusted(const TrustFiles& files, SSL_CTX* context) {
  if (files.ca_file.empty() && files.ca_dir.empty()) SSL_CTX_set_default_verify_paths(context);
  if (!files.ca_file.empty()) {
    SKALD_RETURN_IF_ERROR(check_readable("ca_file", files.ca_file));
    if (SSL_CTX_load_verify_file(context, files.ca_file.c_str()) != 1) {
      return tls_failure("ca_file", files.ca_file, "holds no certificate in PEM format");
    }
  }
  if (files.ca_dir.empty()) return {};
  // Check now that the folder is readable. OpenSSL opens it only during a handshake, and would then
  // report an unknown authority instead of the real error.
  std::error_code error;
  const std::filesystem::directory_iterator entries(files.ca_dir, error);
  if (error) return Error{"ca_dir " + files.ca_dir + ": " + error.message()};
  if (SSL_CTX_load_verify_dir(context, files.ca_dir.c_str()) != 1) {
    return tls_failure("ca_dir", files.ca_dir, "cannot be used");
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<SSL_CTX>> load_trust(const TrustFiles& files) {
  ERR_clear_error();
  const std::shared_ptr<SSL_CTX> made(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  if (!made) return Error{"OpenSSL does not work"};
  SSL_CTX* context = made.get();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (!files.psk_identity.empty()) {
    const std::optional<std::string> key = config::key_in_hex(files.psk);
    if (!key) return Error{"psk: must be in hex"};
    return with_key(made, files.psk_identity, *key);
  }
  SKALD_RETURN_IF_ERROR(load_trusted(files, context));
  if (files.certificate_file.empty()) return made;
  SKALD_RETURN_IF_ERROR(load_identity(files.certificate_file, files.key_file, context));
  return made;
}

}  // namespace skald::actors::net
