#include "actors/net/chain.h"

#include <openssl/err.h>
#include <openssl/x509.h>

#include "actors/net/tls_files.h"
#include "config/base/assert.h"

namespace skald::actors::net {

namespace {

bool is_on_a_list(X509* certificate, X509_STORE_CTX* check) {
  STACK_OF(X509_CRL)* lists = X509_STORE_CTX_get1_crls(check, X509_get_issuer_name(certificate));
  bool found = false;
  for (int i = 0; !found && i < sk_X509_CRL_num(lists); ++i) {
    X509_REVOKED* entry = nullptr;
    found = X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), &entry, certificate) == 1;
  }
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  return found;
}

ChainCheck new_check(X509* certificate, STACK_OF(X509) * intermediates, SSL_CTX* context) {
  ChainCheck check(X509_STORE_CTX_new());
  SKALD_ASSERT(check != nullptr);  // fails only when out of memory
  SKALD_ASSERT(X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), certificate,
                                   intermediates) == 1);
  return check;
}

bool is_among(const X509* certificate, const STACK_OF(X509) * all) {
  for (int i = 0; i < sk_X509_num(all); ++i) {
    if (X509_cmp(sk_X509_value(all, i), certificate) == 0) return true;
  }
  return false;
}

bool is_listed(const X509* certificate, X509_STORE_CTX* check) {
  STACK_OF(X509)* named = X509_STORE_CTX_get1_certs(check, X509_get_subject_name(certificate));
  const bool found = is_among(certificate, named);
  sk_X509_pop_free(named, X509_free);
  return found;
}

}  // namespace

Status load_revocations(const std::string& file, SSL_CTX* context) {
  SKALD_RETURN_IF_ERROR(check_readable("revoked_file", file));
  X509_LOOKUP* lookup = X509_STORE_add_lookup(SSL_CTX_get_cert_store(context), X509_LOOKUP_file());
  if (X509_load_crl_file(lookup, file.c_str(), X509_FILETYPE_PEM) < 1) {
    return tls_failure("revoked_file", file, "holds no revocation list in PEM format");
  }
  return {};
}

int refuse_revoked(int verified, X509_STORE_CTX* check) {
  if (verified != 1 || !is_on_a_list(X509_STORE_CTX_get_current_cert(check), check))
    return verified;
  X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
  return 0;
}

int verify_client(int verified, X509_STORE_CTX* check) {
  // The machine that made the list may be ahead. Refusing the list would only delay a revocation.
  if (verified != 1 && X509_STORE_CTX_get_error(check) == X509_V_ERR_CRL_NOT_YET_VALID) {
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
  }
  // This error says that the chain has reached a listed authority. With the flag set from the
  // start, the chain would end at the lowest one, and the revocation of a higher one go unseen.
  if (verified == 1 || X509_STORE_CTX_get_error(check) != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT)
    return refuse_revoked(verified, check);
  X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

Result<ChainCheck> check_chain(X509* certificate, STACK_OF(X509) * intermediates,
                               SSL_CTX* context) {
  ChainCheck check;
  // A file may have an authority twice. The first try finds the certificate that is valid now.
  for (const unsigned long flags : {0, X509_V_FLAG_NO_CHECK_TIME}) {
    check = new_check(certificate, intermediates, context);
    X509_STORE_CTX_set_flags(check.get(), flags);
    X509_VERIFY_PARAM_clear_flags(X509_STORE_CTX_get0_param(check.get()), X509_V_FLAG_CRL_CHECK);
    X509_STORE_CTX_set_verify_cb(check.get(), SSL_CTX_get_verify_callback(context));
    if (X509_verify_cert(check.get()) == 1) return check;
    ERR_clear_error();
  }
  return Error{X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()))};
}

const char* why_client_untrusted(const SSL* connection, SSL_CTX* context) {
  const ChainCheck lookup = new_check(nullptr, nullptr, context);
  const STACK_OF(X509)* chain = SSL_get0_verified_chain(connection);
  STACK_OF(X509)* const shown = SSL_get_peer_cert_chain(connection);
  bool is_whole = true;
  for (int i = 0, top = sk_X509_num(chain) - 1; i <= top; ++i) {
    X509* const one = sk_X509_value(chain, i);
    if (is_on_a_list(one, lookup.get())) return "its certificate is revoked";
    const bool is_shown = i < top && (i == 0 || is_among(one, shown));
    is_whole = is_whole && (is_shown || is_listed(one, lookup.get()));
  }
  // Another chain may be valid, such as one to a renewed certificate of the same authority.
  if (is_whole || check_chain(SSL_get0_peer_certificate(connection), shown, context))
    return nullptr;
  return "its certificate's authority has left client_ca_file";
}

}  // namespace skald::actors::net
