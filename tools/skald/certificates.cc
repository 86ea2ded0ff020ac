#include "tools/skald/certificates.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <memory>

#include "actors/net/serial_number.h"
#include "actors/process/clock.h"
#include "config/base/free_by.h"
#include "gossip/hello.h"

namespace skald::tools {
namespace {

using Key = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;
using Paper = std::unique_ptr<X509, FreeBy<X509_free>>;
using List = std::unique_ptr<X509_CRL, FreeBy<X509_CRL_free>>;
using Memory = std::unique_ptr<BIO, FreeBy<BIO_free_all>>;

constexpr std::size_t kMaxCommonName = 64;  // RFC 5280, ub-common-name

Error failed() {
  char text[256];
  ERR_error_string_n(ERR_get_error(), text, sizeof text);
  return Error{std::string("OpenSSL: ") + text};
}

std::string text_of(BIO* memory) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory, &data);
  return {data, static_cast<std::size_t>(size)};
}

/// Parses PEM text with the OpenSSL function `read`. Returns null if the text holds no object of
/// that type.
template <class Owner, class Read>
Owner from_pem(const std::string& text, Read read) {
  const Memory memory(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  return Owner(read(memory.get(), nullptr, nullptr, nullptr));
}

bool extend(X509* paper, X509* issuer, int what, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, paper, nullptr, nullptr, 0);
  X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, &context, what, value);
  const bool added = extension != nullptr && X509_add_ext(paper, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

/// Creates an unsigned certificate without extensions.
Paper blank(const std::string& common_name, EVP_PKEY* key, int days) {
  Paper paper(X509_new());
  std::uint64_t serial = 0;
  RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial);
  X509_set_version(paper.get(), X509_VERSION_3);
  actors::net::set_serial_number(paper.get(), actors::Clock::wall_ms(), serial);
  // Backdate the certificate, so that a peer whose clock is an hour behind accepts it.
  X509_gmtime_adj(X509_getm_notBefore(paper.get()), -3600);
  X509_time_adj_ex(X509_getm_notAfter(paper.get()), days, 0, nullptr);
  X509_set_pubkey(paper.get(), key);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(paper.get()), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1,
                             0);
  return paper;
}

Result<Certificate> signed_by(X509* paper, EVP_PKEY* key, EVP_PKEY* authority) {
  const Memory certificate(BIO_new(BIO_s_mem()));
  const Memory private_key(BIO_new(BIO_s_mem()));
  if (X509_sign(paper, authority, EVP_sha256()) == 0 ||
      PEM_write_bio_X509(certificate.get(), paper) != 1 ||
      PEM_write_bio_PrivateKey(private_key.get(), key, nullptr, nullptr, 0, nullptr, nullptr) !=
          1) {
    return failed();
  }
  return Certificate{text_of(certificate.get()), text_of(private_key.get())};
}

Status add_to_list(X509_CRL* list, X509* paper, ASN1_TIME* now) {
  X509_REVOKED* entry = nullptr;
  if (X509_CRL_get0_by_cert(list, &entry, paper) == 1) return {};
  entry = X509_REVOKED_new();
  if (entry != nullptr && X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(paper)) == 1 &&
      X509_REVOKED_set_revocationDate(entry, now) == 1 && X509_CRL_add0_revoked(list, entry) == 1) {
    return {};
  }
  X509_REVOKED_free(entry);
  return failed();
}

Result<Certificate> issue(const Certificate& authority, const std::string& common_name,
                          const char* usage, const std::string& names, int days) {
  if (common_name.size() > kMaxCommonName) {
    return Error{common_name + ": longer than the 64 bytes that a certificate can hold"};
  }
  const auto issuer = from_pem<Paper>(authority.certificate, PEM_read_bio_X509);
  const auto issuer_key = from_pem<Key>(authority.key, PEM_read_bio_PrivateKey);
  const Key key(EVP_EC_gen("P-256"));
  if (issuer == nullptr || issuer_key == nullptr || key == nullptr) return failed();
  const Paper paper = blank(common_name, key.get(), days);
  X509_set_issuer_name(paper.get(), X509_get_subject_name(issuer.get()));
  if (!extend(paper.get(), issuer.get(), NID_basic_constraints, "critical,CA:FALSE") ||
      !extend(paper.get(), issuer.get(), NID_key_usage, "critical,digitalSignature") ||
      !extend(paper.get(), issuer.get(), NID_ext_key_usage, usage) ||
      !extend(paper.get(), issuer.get(), NID_authority_key_identifier, "keyid") ||
      (!names.empty() && !extend(paper.get(), issuer.get(), NID_subject_alt_name, names.c_str()))) {
    return failed();
  }
  return signed_by(paper.get(), key.get(), issuer_key.get());
}

}  // namespace

Result<Certificate> make_authority(int days, const char* name) {
  const Key key(EVP_EC_gen("P-256"));
  if (key == nullptr) return failed();
  const Paper paper = blank(name, key.get(), days);
  X509_set_issuer_name(paper.get(), X509_get_subject_name(paper.get()));
  if (!extend(paper.get(), paper.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !extend(paper.get(), paper.get(), NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !extend(paper.get(), paper.get(), NID_subject_key_identifier, "hash")) {
    return failed();
  }
  return signed_by(paper.get(), key.get(), key.get());
}

Result<Certificate> make_node_certificate(const Certificate& authority, const std::string& env,
                                          const std::string& node, int days) {
  return issue(authority, gossip::common_name(env, node), "serverAuth,clientAuth",
               std::string("DNS:") + gossip::kNodeDnsName, days);
}

Result<Certificate> make_server_certificate(const Certificate& authority, const std::string& host,
                                            int days) {
  const bool is_numeric =
      host.find(':') != host.npos || host.find_first_not_of("0123456789.") == host.npos;
  const std::string names = (is_numeric ? "IP:" : "DNS:") + host;
  return issue(authority, host.substr(0, kMaxCommonName), "serverAuth",
               host == "localhost" ? names + ",IP:127.0.0.1" : names, days);
}

Result<Certificate> make_device_certificate(const Certificate& authority, const std::string& user,
                                            int days) {
  return issue(authority, user, "clientAuth", "", days);
}

Result<std::string> make_revocation_list(const Certificate& authority, const std::string& before,
                                         const std::string& revoked) {
  const auto issuer = from_pem<Paper>(authority.certificate, PEM_read_bio_X509);
  const auto key = from_pem<Key>(authority.key, PEM_read_bio_PrivateKey);
  if (issuer == nullptr || key == nullptr) return failed();
  const List list =
      before.empty() ? List(X509_CRL_new()) : from_pem<List>(before, PEM_read_bio_X509_CRL);
  if (list == nullptr || (!before.empty() && X509_CRL_verify(list.get(), key.get()) != 1)) {
    return Error{"the revocation list in this folder is damaged, or of another authority"};
  }
  const std::unique_ptr<ASN1_TIME, FreeBy<ASN1_TIME_free>> now(X509_gmtime_adj(nullptr, 0));
  X509_CRL_set_version(list.get(), X509_CRL_VERSION_2);
  X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(issuer.get()));
  X509_CRL_set1_lastUpdate(list.get(), now.get());
  X509_CRL_set1_nextUpdate(list.get(), X509_get0_notAfter(issuer.get()));
  if (!revoked.empty()) {
    const auto paper = from_pem<Paper>(revoked, PEM_read_bio_X509);
    if (paper == nullptr || X509_verify(paper.get(), key.get()) != 1 ||
        X509_cmp(paper.get(), issuer.get()) == 0) {
      return Error{"this is not a node certificate of this authority"};
    }
    if (Status added = add_to_list(list.get(), paper.get(), now.get()); !added)
      return added.error();
  }
  const Memory text(BIO_new(BIO_s_mem()));
  if (X509_CRL_sign(list.get(), key.get(), EVP_sha256()) == 0 ||
      PEM_write_bio_X509_CRL(text.get(), list.get()) != 1) {
    return failed();
  }
  return text_of(text.get());
}

}  // namespace skald::tools
