#include "actors/net/psk.h"

#include <algorithm>
#include <utility>

#include "config/file.h"
#include "config/key_claim.h"

namespace skald::actors::net {
namespace {

using OwnKey = std::pair<std::string, std::string>;  // the identity, and the key

void use_suites_with_keys(SSL_CTX* context) {
  // From OpenSSL 3.2 on, only level 0 has CCM-8, which is the only suite of many small devices.
  // That level also has the suites that this list excludes.
  SSL_CTX_set_security_level(context, 0);
  SSL_CTX_set_cipher_list(context, "kECDHEPSK:kPSK:kRSAPSK:!eNULL:!RC4:!3DES");
  // Under TLS 1.3, a key belongs to SHA-256. wolfSSL fails with ChaCha20, so AES must win.
  SSL_CTX_set_ciphersuites(context,
                           "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:"
                           "TLS_AES_128_CCM_SHA256:TLS_AES_128_CCM_8_SHA256");
  SSL_CTX_clear_options(context, SSL_OP_PRIORITIZE_CHACHA);
}

unsigned give_key(std::string_view key, unsigned char* to, unsigned room) {
  if (key.size() > room) return 0;
  std::ranges::copy(key, to);
  return static_cast<unsigned>(key.size());
}

unsigned find_key_of_client(SSL* connection, const char* identity, unsigned char* to,
                            unsigned room) {
  auto* const claim = static_cast<config::KeyClaim*>(SSL_get_app_data(connection));
  return give_key(claim->offer(identity == nullptr ? "" : identity), to, room);
}

unsigned find_own_key(SSL* connection, const char*, char* name, unsigned name_room,
                      unsigned char* to, unsigned room) {
  const auto& [identity, key] =
      *static_cast<const OwnKey*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection)));
  if (identity.size() >= name_room) return 0;
  *std::ranges::copy(identity, name).out = '\0';
  return give_key(key, to, room);
}

/// Under TLS 1.2, only RSA-PSK shows a certificate, and the key still proves the server. Under 1.3,
/// a certificate means that the server has passed over the key.
int check_server_has_key(X509_STORE_CTX* check, void*) {
  const auto* connection = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (SSL_version(connection) == TLS1_2_VERSION) return 1;
  X509_STORE_CTX_set_error(check, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

}  // namespace

Result<config::SharedKeys> read_shared_keys(const config::Listener& listener) {
  const Result<std::string> text = config::read_account_file(listener.psk_file);
  auto keys = text ? config::SharedKeys::parse(listener.psk_file, *text, listener.psk_format)
                   : text.error();
  if (!keys) return Error{"psk_file " + keys.error().message};
  return keys;
}

void require_keys(SSL_CTX* context, const std::string& hint) {
  use_suites_with_keys(context);
  SSL_CTX_set_options(context, SSL_OP_ALLOW_NO_DHE_KEX);  // as plain PSK does under TLS 1.2
  SSL_CTX_set_psk_server_callback(context, &find_key_of_client);
  if (!hint.empty()) SSL_CTX_use_psk_identity_hint(context, hint.c_str());
  // Otherwise TLS 1.3 would answer an unknown identity with the certificate for RSA-PSK.
  const auto may_show_certificate = [](SSL* connection, void*) -> int {
    return SSL_version(connection) == TLS1_2_VERSION || has_used_key(connection);
  };
  SSL_CTX_set_cert_cb(context, may_show_certificate, nullptr);
}

bool has_used_key(const SSL* connection) {
  return SSL_version(connection) == TLS1_2_VERSION ? SSL_get_psk_identity(connection) != nullptr
                                                   : SSL_session_reused(connection) == 1;
}

std::shared_ptr<SSL_CTX> with_key(std::shared_ptr<SSL_CTX> context, std::string identity,
                                  std::string key) {
  SSL_CTX* const plain = context.get();
  const auto both = std::make_shared<std::pair<std::shared_ptr<SSL_CTX>, OwnKey>>(
      std::move(context), OwnKey(std::move(identity), std::move(key)));
  use_suites_with_keys(plain);
  SSL_CTX_set_app_data(plain, &both->second);
  SSL_CTX_set_psk_client_callback(plain, &find_own_key);
  SSL_CTX_set_cert_verify_callback(plain, &check_server_has_key, nullptr);
  return {both, plain};
}

}  // namespace skald::actors::net
