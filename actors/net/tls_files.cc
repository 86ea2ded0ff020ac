#include "actors/net/tls_files.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "config/base/assert.h"
#include "config/base/free_by.h"

namespace skald::actors::net {

namespace {

/// The verify callback of try_handshake().
int check_only_use(int, X509_STORE_CTX* check) {
  const int error = X509_STORE_CTX_get_error(check);
  if (error == X509_V_ERR_INVALID_PURPOSE || error == X509_V_ERR_HOSTNAME_MISMATCH) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

}  // namespace

Error tls_failure(std::string_view setting, const std::string& file, const char* what) {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return {std::string(setting) + " " + file + ": " + what +
          (reason == nullptr ? "" : std::string(" (") + reason + ")")};
}

Status check_readable(std::string_view setting, const std::string& file) {
  if (access(file.c_str(), R_OK) == 0) return {};
  return Error{std::string(setting) + " " + file + ": " + std::strerror(errno) +
               (errno == EACCES ? " (for the user that runs this node)" : "")};
}

Error wrong_key(const std::string& certificate, const std::string& key) {
  return tls_failure(key.empty() ? "certificate_file" : "key_file", key.empty() ? certificate : key,
                     "holds no private key that matches the certificate and is unencrypted");
}

Status load_identity(const std::string& certificate, const std::string& key, SSL_CTX* context) {
  constexpr std::string_view kCertificate = "certificate_file";
  const std::string_view key_setting = key.empty() ? kCertificate : "key_file";
  const std::string& key_file = key.empty() ? certificate : key;
  SKALD_RETURN_IF_ERROR(check_readable(kCertificate, certificate));
  SKALD_RETURN_IF_ERROR(check_readable(key_setting, key_file));
  SSL_CTX_set_default_passwd_cb(context, &no_password);
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    return tls_failure(kCertificate, certificate, "holds no certificate in PEM format");
  }
  // A context has a place for each type of key, so loading compares only a key of the same type.
  const X509* const own = SSL_CTX_get0_certificate(context);
  if (SSL_CTX_use_PrivateKey_file(context, key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      X509_check_private_key(own, SSL_CTX_get0_privatekey(context)) != 1) {
    return wrong_key(certificate, key);
  }
  return {};
}

Status try_handshake(const std::string& certificate, SSL_CTX* server, SSL_CTX* client,
                     const char* host) {
  const std::unique_ptr<SSL, FreeBy<SSL_free>> caller(SSL_new(client)), called(SSL_new(server));
  BIO *of_caller = nullptr, *of_called = nullptr;
  // These fail only when out of memory.
  SKALD_ASSERT(caller && called && BIO_new_bio_pair(&of_caller, 0, &of_called, 0) == 1);
  SKALD_ASSERT(SSL_set1_host(caller.get(), host) == 1);
  SSL_set_bio(caller.get(), of_caller, of_caller);
  SSL_set_bio(called.get(), of_called, of_called);
  SSL_set_connect_state(caller.get());
  SSL_set_accept_state(called.get());
  const std::initializer_list<SSL*> sides = {caller.get(), called.get()};
  for (SSL* side : sides) SSL_set_verify(side, SSL_VERIFY_PEER, &check_only_use);
  while (SSL_is_init_finished(called.get()) == 0) {
    for (SSL* side : sides) {
      ERR_clear_error();
      const int state = SSL_get_error(side, SSL_do_handshake(side));
      if (state == SSL_ERROR_NONE || state == SSL_ERROR_WANT_READ || state == SSL_ERROR_WANT_WRITE)
        continue;
      const long verdict = SSL_get_verify_result(side);
      const std::string what = fmt::format(
          "a trial handshake with it fails: {}",
          verdict == X509_V_OK ? "its key or signature is of a kind that usual peers lack"
                               : X509_verify_cert_error_string(verdict));
      return tls_failure("certificate_file", certificate, what.c_str());
    }
  }
  return {};
}

}  // namespace skald::actors::net
