#include "actors/net/node_certificates.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include "actors/net/certificates.h"
#include "actors/net/chain.h"
#include "actors/net/tls_files.h"
#include "gossip/hello.h"

namespace skald::actors::net {

namespace {

/// True if an authority in `chain` has signed one of the revocation lists. It checks the signature
/// and not just the issuer's name, because all authorities created by `skald cert` have the same
/// name. A list from the wrong authority would revoke nothing.
bool has_list_of(const STACK_OF(X509) * chain, X509_STORE_CTX* check) {
  bool found = false;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const X509* authority = sk_X509_value(chain, i);
    STACK_OF(X509_CRL)* lists = X509_STORE_CTX_get1_crls(check, X509_get_subject_name(authority));
    for (int k = 0; k < sk_X509_CRL_num(lists); ++k) {
      found |= X509_CRL_verify(sk_X509_CRL_value(lists, k), X509_get0_pubkey(authority)) == 1;
    }
    sk_X509_CRL_pop_free(lists, X509_CRL_free);
  }
  ERR_clear_error();
  return found;
}

/// See is_not_yet_valid().
int verify_node(int verified, X509_STORE_CTX* check) {
  if (verified != 1 && X509_STORE_CTX_get_error(check) == X509_V_ERR_CERT_NOT_YET_VALID) return 1;
  return refuse_revoked(verified, check);
}

Status load_node_files(const config::ClusterOptions& cluster, SSL_CTX* context) {
  SKALD_RETURN_IF_ERROR(load_identity(cluster.certificate_file, cluster.key_file, context));
  const std::string& authority = cluster.authority_file;
  SKALD_RETURN_IF_ERROR(check_readable("authority_file", authority));
  // Trust only this authority. With the system's authorities, any holder of a public certificate
  // could join.
  if (SSL_CTX_load_verify_locations(context, authority.c_str(), nullptr) != 1) {
    return tls_failure("authority_file", authority, "holds no certificate in PEM format");
  }
  return cluster.revoked_file.empty() ? Status{} : load_revocations(cluster.revoked_file, context);
}

/// Checks that other nodes would accept this node's chain, and returns its expiry times.
Result<std::vector<Expiry>> check_own_chain(const config::ClusterOptions& cluster,
                                            const std::string& common_name, SSL_CTX* context) {
  const std::string setting = "certificate_file " + cluster.certificate_file;
  X509* const own = SSL_CTX_get0_certificate(context);
  if (const std::string found = common_name_of(own); found != common_name) {
    if (found.empty())
      return Error{setting + ": has no common name, or common names in an unclear order"};
    return Error{setting + ": its common name is \"" + found + "\", expected \"" + common_name +
                 "\": [cluster] env and [node] name must be those that `skald cert` was given"};
  }
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(context, &intermediates);
  const Result<ChainCheck> check = check_chain(own, intermediates, context);
  if (!check) {
    return Error{setting + ": is not a valid certificate of authority_file " +
                 cluster.authority_file + " (" + check.error().message + ")"};
  }
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check->get());
  if (!cluster.revoked_file.empty() && !has_list_of(chain, check->get())) {
    return Error{"revoked_file " + cluster.revoked_file +
                 ": holds no revocation list of the authority that has signed " + setting};
  }
  const Status tried =
      try_handshake(cluster.certificate_file, context, context, gossip::kNodeDnsName);
  if (!tried) {
    return Error{fmt::format("{}; a node needs the DNS name {}, and server and client use",
                             tried.error().message, gossip::kNodeDnsName)};
  }
  std::vector<Expiry> expiries;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const bool is_shown = i == 0 || i < X509_STORE_CTX_get_num_untrusted(check->get());
    expiries.push_back(validity_of(sk_X509_value(chain, i),
                                   is_shown ? cluster.certificate_file : cluster.authority_file));
  }
  return expiries;
}

}  // namespace

Result<NodeCertificates> load_node_certificates(const config::ClusterOptions& cluster,
                                                const std::string& common_name) {
  if (cluster.port == 0 || cluster.certificate_file.empty()) return NodeCertificates{};
  ERR_clear_error();
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  if (!context) return Error{"OpenSSL cannot speak TLS"};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     &verify_node);
  // Disable session resumption, which would skip the check of the certificate.
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  if (const Status loaded = load_node_files(cluster, context.get()); !loaded) {
    return Error{"[cluster] " + loaded.error().message};
  }
  auto expiries = check_own_chain(cluster, common_name, context.get());
  if (!expiries) return Error{"[cluster] " + expiries.error().message};
  return NodeCertificates{context, std::move(*expiries)};
}

std::uint64_t valid_from_ms(const SSL_CTX* context) {
  if (context == nullptr) return 0;
  const std::int64_t from_s = validity_of(SSL_CTX_get0_certificate(context), {}).begins_s;
  return 1000 * static_cast<std::uint64_t>(std::max<std::int64_t>(from_s, 0));
}

bool is_not_yet_valid(const SSL* connection) {
  return connection != nullptr && SSL_get_verify_result(connection) != X509_V_OK;
}

std::string refusal_of_node(const SSL* connection, SSL_CTX* context) {
  const Result<ChainCheck> check = check_chain(SSL_get0_peer_certificate(connection),
                                               SSL_get_peer_cert_chain(connection), context);
  return check ? std::string() : check.error().message;
}

}  // namespace skald::actors::net
