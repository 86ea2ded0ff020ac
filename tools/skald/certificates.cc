#include "tools/skald/certificates.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <memory>

#include "actors/net/certificates.h"
#include "actors/net/serial_number.h"
#include "actors/process/clock.h"
#include "config/base/free_by.h"
#include "config/base/hex.h"
#include "gossip/hello.h"

namespace skald::tools {
namespace {

using Key = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;
using Paper = std::unique_ptr<X509, FreeBy<X509_free>>;
using List = std::unique_ptr<X509_CRL, FreeBy<X509_CRL_free>>;
using Memory = std::unique_ptr<BIO, FreeBy<BIO_free_all>>;

constexpr std::size_t kMaxCommonName = 64;  // RFC 5280, ub-common-name
constexpr int kAuthorityDays = 30 * 365 + 8;
constexpr long kBackdatedS = 3600;
constexpr std::int64_t kSecondsPerDay = 86400;
constexpr std::string_view kClusterAuthority = "Skald cluster authority";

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

std::string bytes_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<std::size_t>(ASN1_STRING_length(string))};
}

std::uint64_t random_number() {
  std::uint64_t number = 0;
  RAND_bytes(reinterpret_cast<unsigned char*>(&number), sizeof number);
  return number;
}

void add_to_subject(X509* paper, const char* field, const std::string& text) {
  X509_NAME_add_entry_by_txt(X509_get_subject_name(paper), field, MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(text.c_str()), -1, -1, 0);
}

void remove_extension(X509* paper, int what) {
  X509_EXTENSION_free(X509_delete_ext(paper, X509_get_ext_by_NID(paper, what, -1)));
}

void set_dates(X509* paper, std::uint64_t issued_ms, int days) {
  X509_set_version(paper, X509_VERSION_3);
  actors::net::set_serial_number(paper, issued_ms, random_number());
  X509_gmtime_adj(X509_getm_notBefore(paper), -kBackdatedS);
  X509_time_adj_ex(X509_getm_notAfter(paper), days, 0, nullptr);
}

/// Creates an unsigned certificate without extensions.
Paper blank(const std::string& common_name, EVP_PKEY* key, int days) {
  Paper paper(X509_new());
  set_dates(paper.get(), actors::Clock::wall_ms(), days);
  X509_set_pubkey(paper.get(), key);
  add_to_subject(paper.get(), "CN", common_name);
  return paper;
}

Result<std::string> signed_by(X509* paper, X509* issuer, EVP_PKEY* key) {
  const Memory text(BIO_new(BIO_s_mem()));
  X509_set_issuer_name(paper, X509_get_subject_name(issuer));
  remove_extension(paper, NID_authority_key_identifier);
  if ((paper != issuer && !extend(paper, issuer, NID_authority_key_identifier, "keyid")) ||
      X509_sign(paper, key, EVP_sha256()) == 0 || PEM_write_bio_X509(text.get(), paper) != 1) {
    return failed();
  }
  return text_of(text.get());
}

Result<std::string> signed_by(X509* paper, const Certificate& authority) {
  const auto issuer = from_pem<Paper>(authority.certificate, PEM_read_bio_X509);
  const auto key = from_pem<Key>(authority.key, PEM_read_bio_PrivateKey);
  if (issuer == nullptr || key == nullptr) return failed();
  if (X509_cmp_current_time(X509_get0_notAfter(issuer.get())) < 0)
    return Error{"the authority has expired: change it, beginning with `--authority add`"};
  return signed_by(paper, issuer.get(), key.get());
}

Result<Certificate> with_key(const Result<std::string>& certificate, EVP_PKEY* key) {
  SKALD_RETURN_IF_ERROR(certificate);
  const Memory text(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return failed();
  return Certificate{*certificate, text_of(text.get())};
}

Status add_to_list(X509_CRL* list, X509* paper, ASN1_TIME* time) {
  X509_REVOKED* entry = nullptr;
  if (X509_CRL_get0_by_cert(list, &entry, paper) == 1) return {};
  entry = X509_REVOKED_new();
  if (entry != nullptr && X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(paper)) == 1 &&
      X509_REVOKED_set_revocationDate(entry, time) == 1 &&
      X509_CRL_add0_revoked(list, entry) == 1) {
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
  const Key key(EVP_EC_gen("P-256"));
  if (key == nullptr) return failed();
  const Paper paper = blank(common_name, key.get(), days);
  if (!extend(paper.get(), nullptr, NID_basic_constraints, "critical,CA:FALSE") ||
      !extend(paper.get(), nullptr, NID_key_usage, "critical,digitalSignature") ||
      !extend(paper.get(), nullptr, NID_ext_key_usage, usage) ||
      (!names.empty() && !extend(paper.get(), nullptr, NID_subject_alt_name, names.c_str()))) {
    return failed();
  }
  return with_key(signed_by(paper.get(), authority), key.get());
}

/// The name is unique, because TLS libraries look up authorities and their lists by name.
Result<Certificate> make_authority(std::string_view kind, const std::string& env,
                                   const char* constraints) {
  const Key key(EVP_EC_gen("P-256"));
  if (key == nullptr) return failed();
  const Paper paper =
      blank(std::string(kind) + " " + hex_id(random_number()), key.get(), kAuthorityDays);
  if (!env.empty()) add_to_subject(paper.get(), "OU", env);
  if (!extend(paper.get(), paper.get(), NID_basic_constraints, constraints) ||
      !extend(paper.get(), paper.get(), NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !extend(paper.get(), paper.get(), NID_subject_key_identifier, "hash")) {
    return failed();
  }
  return with_key(signed_by(paper.get(), paper.get(), key.get()), key.get());
}

/// mbed TLS 2.28 compares the address that it dials only with DNS names, so each address is listed
/// as one, too. These come last, for clients that stop at a name that they cannot parse.
Result<std::string> alternative_names(std::vector<std::string> hosts) {
  if (std::ranges::count(hosts, "localhost") > 0) hosts.emplace_back("127.0.0.1");
  const auto fits_a_name = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-_.*").contains(c);
  };
  std::string names, addresses;
  std::set<std::string> seen;
  for (const std::string& host : hosts) {
    if (!seen.insert(host).second) continue;
    in6_addr bytes{};
    if (inet_pton(!host.contains(':') ? AF_INET : AF_INET6, host.c_str(), &bytes) == 1) {
      names += ",IP:" + host;
      addresses += ",DNS:" + host;
    } else if (std::ranges::all_of(host, fits_a_name) &&
               host.find_first_not_of("0123456789.") != host.npos) {
      names += ",DNS:" + host;
    } else {
      return Error{host + ": must be a DNS name or an address, without a port"};
    }
  }
  if (names.empty()) return Error{"the certificate of a listener needs a DNS name or an address"};
  return names.substr(1) + addresses;
}

std::vector<std::string> hosts_of(const X509* paper) {
  const std::unique_ptr<GENERAL_NAMES, FreeBy<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(paper, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    std::string host = bytes_of(name->d.ia5);
    if (char text[INET6_ADDRSTRLEN]; name->type == GEN_IPADD) {
      if (host.size() != sizeof(in_addr) && host.size() != sizeof(in6_addr)) continue;
      host = inet_ntop(host.size() == sizeof(in_addr) ? AF_INET : AF_INET6, host.data(), text,
                       sizeof text);
    }
    if (std::ranges::count(hosts, host) == 0) hosts.push_back(host);
  }
  return hosts;
}

bool is_for_listener(X509* paper) { return X509_get_extended_key_usage(paper) == XKU_SSL_SERVER; }

/// RFC 5280 5.2.1.
bool name_key(X509_CRL* list, X509* issuer) {
  const std::unique_ptr<AUTHORITY_KEYID, FreeBy<AUTHORITY_KEYID_free>> id(AUTHORITY_KEYID_new());
  id->keyid = ASN1_OCTET_STRING_dup(X509_get0_subject_key_id(issuer));
  return id->keyid == nullptr || X509_CRL_add1_ext_i2d(list, NID_authority_key_identifier, id.get(),
                                                       0, X509V3_ADD_REPLACE) == 1;
}

}  // namespace

Result<Certificate> make_cluster_authority(const std::string& env) {
  return make_authority(kClusterAuthority, env, "critical,CA:TRUE,pathlen:0");
}

/// Without a path length, so that it can cross-sign its successors.
Result<Certificate> make_client_authority() {
  return make_authority("Skald client authority", "", "critical,CA:TRUE");
}

Result<Certificate> make_node_certificate(const Certificate& authority, const std::string& env,
                                          const std::string& node, int days) {
  return issue(authority, gossip::common_name(env, node), "serverAuth,clientAuth",
               std::string("DNS:") + gossip::kNodeDnsName, days);
}

Result<Certificate> make_server_certificate(const Certificate& authority,
                                            const std::vector<std::string>& hosts, int days) {
  const Result<std::string> names = alternative_names(hosts);
  SKALD_RETURN_IF_ERROR(names);
  return issue(authority, hosts.front().substr(0, kMaxCommonName), "serverAuth", *names, days);
}

Result<Certificate> make_device_certificate(const Certificate& authority, const std::string& user,
                                            int days) {
  return issue(authority, user, "clientAuth", "", days);
}

Result<std::string> renew_certificate(const Certificate& authority, const std::string& certificate,
                                      int days, const std::vector<std::string>& more_hosts) {
  const auto paper = from_pem<Paper>(certificate, PEM_read_bio_X509);
  if (paper == nullptr) return failed();
  set_dates(paper.get(), actors::net::issue_time_of(paper.get()), days);
  if (is_for_listener(paper.get())) {
    std::vector<std::string> hosts = hosts_of(paper.get());
    hosts.insert(hosts.end(), more_hosts.begin(), more_hosts.end());
    const Result<std::string> names = alternative_names(hosts);
    SKALD_RETURN_IF_ERROR(names);
    remove_extension(paper.get(), NID_subject_alt_name);
    if (!extend(paper.get(), nullptr, NID_subject_alt_name, names->c_str())) return failed();
  }
  return signed_by(paper.get(), authority);
}

Result<std::string> cross_sign(const Certificate& authority, const std::string& successor) {
  const auto issuer = from_pem<Paper>(authority.certificate, PEM_read_bio_X509);
  const auto paper = from_pem<Paper>(successor, PEM_read_bio_X509);
  if (issuer == nullptr || paper == nullptr) return failed();
  actors::net::set_serial_number(paper.get(), actors::Clock::wall_ms(), random_number());
  X509_set1_notAfter(paper.get(), X509_get0_notAfter(issuer.get()));
  return signed_by(paper.get(), authority);
}

Result<std::string> make_revocation_list(const Certificate& authority, const std::string& before,
                                         const std::string& revoked) {
  const auto issuer = from_pem<Paper>(authority.certificate, PEM_read_bio_X509);
  const auto key = from_pem<Key>(authority.key, PEM_read_bio_PrivateKey);
  const List list =
      before.empty() ? List(X509_CRL_new()) : from_pem<List>(before, PEM_read_bio_X509_CRL);
  if (issuer == nullptr || key == nullptr || list == nullptr) return failed();
  const std::unique_ptr<ASN1_TIME, FreeBy<ASN1_TIME_free>> time(
      X509_gmtime_adj(nullptr, -kBackdatedS));
  X509_CRL_set_version(list.get(), X509_CRL_VERSION_2);
  X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(issuer.get()));
  X509_CRL_set1_lastUpdate(list.get(), time.get());
  X509_CRL_set1_nextUpdate(list.get(), X509_get0_notAfter(issuer.get()));
  for (const std::string& block : pem_blocks(revoked)) {
    const auto paper = from_pem<Paper>(block, PEM_read_bio_X509);
    if (paper == nullptr) return failed();
    SKALD_RETURN_IF_ERROR(add_to_list(list.get(), paper.get(), time.get()));
  }
  const Memory text(BIO_new(BIO_s_mem()));
  if (!name_key(list.get(), issuer.get()) ||
      X509_CRL_sign(list.get(), key.get(), EVP_sha256()) == 0 ||
      PEM_write_bio_X509_CRL(text.get(), list.get()) != 1) {
    return failed();
  }
  return text_of(text.get());
}

std::optional<CertificateFacts> facts_of(const std::string& text) {
  const auto owner = from_pem<Paper>(text, PEM_read_bio_X509);
  X509* const paper = owner.get();
  if (paper == nullptr) return {};
  CertificateFacts facts;
  facts.common_name = actors::net::common_name_of(paper);
  facts.hosts = hosts_of(paper);
  if (facts.common_name.starts_with(kClusterAuthority)) {
    char env[kMaxCommonName + 1] = "";
    X509_NAME_get_text_by_NID(X509_get_subject_name(paper), NID_organizationalUnitName, env,
                              sizeof env);
    facts.env = env;
  } else if (facts.hosts == std::vector<std::string>{gossip::kNodeDnsName}) {
    facts.env = facts.common_name.substr(0, facts.common_name.rfind('/'));
  }
  char digest[SHA256_DIGEST_LENGTH] = "";
  X509_pubkey_digest(paper, EVP_sha256(), reinterpret_cast<unsigned char*>(digest), nullptr);
  facts.key_id = hex_text(std::string_view(digest, sizeof digest));
  facts.serial = bytes_of(X509_get0_serialNumber(paper));
  facts.ends_s = actors::net::expiry_of(paper);
  int rest_s = 0;
  ASN1_TIME_diff(&facts.days, &rest_s, X509_get0_notBefore(paper), X509_get0_notAfter(paper));
  facts.days += rest_s > kSecondsPerDay / 2 || facts.days == 0 ? 1 : 0;
  facts.is_authority = (X509_get_extension_flags(paper) & EXFLAG_CA) != 0;
  facts.may_cross_sign = facts.is_authority && X509_get_pathlen(paper) != 0 &&
                         X509_cmp_current_time(X509_get0_notAfter(paper)) > 0;
  facts.is_listener = is_for_listener(paper);
  return facts;
}

std::set<std::string> serials_on(const std::string& list) {
  const auto read = from_pem<List>(list, PEM_read_bio_X509_CRL);
  const STACK_OF(X509_REVOKED)* entries = read ? X509_CRL_get_REVOKED(read.get()) : nullptr;
  std::set<std::string> serials;
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i)
    serials.insert(bytes_of(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
  return serials;
}

std::vector<std::string> pem_blocks(const std::string& text) {
  std::vector<std::string> blocks;
  for (std::size_t at = text.find("-----BEGIN"); at != text.npos;) {
    const std::size_t end = text.find('\n', text.find("-----END", at));
    blocks.push_back(text.substr(at, end - at) + "\n");
    at = text.find("-----BEGIN", end);
  }
  return blocks;
}

bool has_signed(const std::string& authority, const std::string& item) {
  const auto issuer = from_pem<Paper>(authority, PEM_read_bio_X509);
  if (issuer == nullptr) return false;
  EVP_PKEY* const key = X509_get0_pubkey(issuer.get());
  const auto paper = from_pem<Paper>(item, PEM_read_bio_X509);
  const auto list = from_pem<List>(item, PEM_read_bio_X509_CRL);
  const bool has = paper ? X509_verify(paper.get(), key) == 1
                         : list != nullptr && X509_CRL_verify(list.get(), key) == 1;
  ERR_clear_error();
  return has;
}

bool is_key_of(const std::string& key, const std::string& certificate) {
  const auto paper = from_pem<Paper>(certificate, PEM_read_bio_X509);
  const auto read = from_pem<Key>(key, PEM_read_bio_PrivateKey);
  const bool is = paper && read && X509_check_private_key(paper.get(), read.get()) == 1;
  ERR_clear_error();
  return is;
}

}  // namespace skald::tools
