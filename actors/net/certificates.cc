#include "actors/net/certificates.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <map>

#include "actors/net/chain.h"
#include "actors/net/psk.h"
#include "actors/net/serial_number.h"
#include "actors/net/tls_files.h"
#include "config/base/free_by.h"
#include "config/base/hex.h"

namespace skald::actors::net {

namespace {

using Certificate = std::unique_ptr<X509, FreeBy<X509_free>>;
using List = std::unique_ptr<X509_CRL, FreeBy<X509_CRL_free>>;
using File = std::unique_ptr<BIO, FreeBy<BIO_free_all>>;

/// A file with more authorities is taken as a public bundle, in which some unused one is always
/// about to expire.
constexpr std::size_t kOwnAuthoritiesMax = 10;
/// For a list without a next update: the last second of 9999 (RFC 5280, 4.1.2.5).
constexpr std::int64_t kNoEndS = 253'402'300'799;

std::int64_t seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

/// The first certificates or lists of a PEM file; none if it is no regular file.
template <class Paper>
std::vector<Paper> read_all(const std::string& path, auto read, std::size_t most = SIZE_MAX) {
  std::vector<Paper> all;
  struct stat status{};
  if (stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return all;
  const File file(BIO_new_file(path.c_str(), "r"));
  while (file && all.size() < most) {
    Paper one(read(file.get(), nullptr, &no_password, nullptr));
    if (!one) break;
    all.push_back(std::move(one));
  }
  ERR_clear_error();
  return all;
}

/// In a chain that the node presents, every certificate counts.
void add_chain(const std::string& path, std::vector<Expiry>& to) {
  for (const Certificate& one : read_all<Certificate>(path, &PEM_read_bio_X509_AUX))
    to.push_back(validity_of(one.get(), path));
}

/// Adds the authorities of a file and returns them, unless there are more than `most`. If one has
/// several certificates, the latest counts, because OpenSSL prefers a valid one.
std::vector<Certificate> add_authorities(const std::string& path, std::vector<Expiry>& to,
                                         std::size_t most = SIZE_MAX / 2) {
  std::map<std::string, Certificate> latest;
  for (Certificate& one : read_all<Certificate>(path, &PEM_read_bio_X509_AUX, 2 * most + 1)) {
    const ASN1_BIT_STRING* key = X509_get0_pubkey_bitstr(one.get());
    Certificate& known = latest[text_of_name(X509_get_subject_name(one.get()))
                                    .append(reinterpret_cast<const char*>(key->data), key->length)];
    if (!known || expiry_of(known.get()) < expiry_of(one.get())) known = std::move(one);
  }
  std::vector<Certificate> all;
  if (latest.size() > most) return all;
  for (auto& [id, one] : latest) {
    to.push_back(validity_of(one.get(), path, Expiry::Kind::authority));
    all.push_back(std::move(one));
  }
  return all;
}

/// Adds the latest list of each authority, or that it is missing. Only the issuer of a client's
/// certificate needs a list. That may be an intermediate authority which only the clients show. So
/// a list of an unknown issuer counts, and excuses the authorities that could have signed it.
void add_lists(const std::string& path, const std::vector<Certificate>& authorities,
               std::vector<Expiry>& to) {
  const auto may_delegate = [](const Certificate& one) { return X509_get_pathlen(one.get()) != 0; };
  std::map<std::pair<std::string, const X509*>, Expiry> latest;
  bool has_unknown = false;
  for (const List& list : read_all<List>(path, &PEM_read_bio_X509_CRL)) {
    const X509_NAME* name = X509_CRL_get_issuer(list.get());
    const X509* signer = nullptr;
    bool is_named = false;
    for (const Certificate& one : authorities) {
      if (X509_NAME_cmp(X509_get_subject_name(one.get()), name) != 0) continue;
      is_named = true;
      if (X509_CRL_verify(list.get(), X509_get0_pubkey(one.get())) == 1) signer = one.get();
    }
    if (signer == nullptr && (is_named || std::ranges::none_of(authorities, may_delegate)))
      continue;
    has_unknown |= signer == nullptr;
    const ASN1_TIME* end = X509_CRL_get0_nextUpdate(list.get());
    const Expiry found{path, end == nullptr ? kNoEndS : seconds_of(end),
                       Expiry::Kind::revocation_list,
                       seconds_of(X509_CRL_get0_lastUpdate(list.get())), text_of_name(name)};
    Expiry& known = latest[{found.authority, signer}];
    if (known.at_s < found.at_s) known = found;
  }
  for (const Certificate& one : authorities) {
    const auto is_below = [&one](const Certificate& other) {
      return other != one && X509_check_issued(one.get(), other.get()) == X509_V_OK;
    };
    const std::string name = text_of_name(X509_get_subject_name(one.get()));
    if (latest.contains({name, one.get()}) || std::ranges::any_of(authorities, is_below)) continue;
    to.push_back({path, 0, Expiry::Kind::revocation_list, 0, name,
                  /*may_be_needless=*/has_unknown && may_delegate(one)});
  }
  ERR_clear_error();
  for (const auto& [id, expiry] : latest) to.push_back(expiry);
}

void configure(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  // Send no session tickets. A client that publishes and disconnects at once would leave them
  // unread. Closing a socket with unread data causes a TCP reset, which could make the broker lose
  // the client's last publishes.
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA |
                                   SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
}

void warn_if_public(const std::string& file, const char* secret, Certificates& read) {
  struct stat status{};
  if (stat(file.c_str(), &status) == 0 && (status.st_mode & (S_IROTH | S_IWOTH)) != 0)
    read.warnings.push_back(file + ": every user of this machine can read " + secret);
}

Status load_own(const config::Listener& listener, SSL_CTX* context, Certificates& read) {
  if (listener.certificate_file.empty() && !listener.psk_file.empty()) return {};
  SKALD_RETURN_IF_ERROR(load_identity(listener.certificate_file, listener.key_file, context));
  warn_if_public(listener.key_file.empty() ? listener.certificate_file : listener.key_file,
                 "the private key", read);
  add_chain(listener.certificate_file, read.expiries);
  if (!read.expiries.empty()) read.ends_s = std::ranges::min(read.expiries, {}, &Expiry::at_s).at_s;
  return {};
}

/// An OpenSSL verify callback for a listener without authorities. The handshake proves that the
/// client has the certificate's key, and the login then looks up its fingerprint.
int check_only_dates(X509_STORE_CTX* check, void*) {
  const X509* const own = X509_STORE_CTX_get0_cert(check);
  const int error =
      X509_cmp_current_time(X509_get0_notBefore(own)) >= 0  ? X509_V_ERR_CERT_NOT_YET_VALID
      : X509_cmp_current_time(X509_get0_notAfter(own)) <= 0 ? X509_V_ERR_CERT_HAS_EXPIRED
                                                            : X509_V_OK;
  X509_STORE_CTX_set_error(check, error);
  return error == X509_V_OK;
}

/// The names only help a client to choose among its certificates (RFC 8446 4.2.4). A long list
/// would overflow the handshake buffer of a small device. Takes ownership of `names`.
void name_authorities(STACK_OF(X509_NAME) * names, SSL_CTX* context) {
  constexpr int kNamesBytesMax = 2048;
  int bytes = 0;
  for (int i = 0; i < sk_X509_NAME_num(names); ++i)
    bytes += 2 + i2d_X509_NAME(sk_X509_NAME_value(names, i), nullptr);
  if (bytes <= kNamesBytesMax) return SSL_CTX_set_client_CA_list(context, names);
  sk_X509_NAME_pop_free(names, X509_NAME_free);
}

Status load_clients(const config::Listener& listener, SSL_CTX* context) {
  if (listener.client_certificate == config::ClientCertificate::no) return {};
  const bool required = listener.client_certificate == config::ClientCertificate::required;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                     &verify_client);
  const std::string& authority = listener.client_ca_file;
  if (authority.empty() && listener.user_from == config::UserFrom::fingerprint) {
    SSL_CTX_set_cert_verify_callback(context, &check_only_dates, nullptr);
    return {};
  }
  SKALD_RETURN_IF_ERROR(check_readable("client_ca_file", authority));
  STACK_OF(X509_NAME)* names = SSL_load_client_CA_file(authority.c_str());
  if (names == nullptr || SSL_CTX_load_verify_locations(context, authority.c_str(), nullptr) != 1) {
    return tls_failure("client_ca_file", authority, "holds no certificate in PEM format");
  }
  name_authorities(names, context);
  if (listener.revoked_file.empty()) return {};
  SKALD_RETURN_IF_ERROR(load_revocations(listener.revoked_file, context));
  // The file must contain an unexpired revocation list from the issuer of the client's certificate.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_CRL_CHECK);
  return {};
}

std::string text_of(const ASN1_STRING* string) {
  unsigned char* utf8 = nullptr;
  const int size = string == nullptr ? -1 : ASN1_STRING_to_UTF8(&utf8, string);
  if (size < 0) return {};
  const std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
  OPENSSL_free(utf8);
  return text;
}

std::string alternative_name(const X509* certificate, int kind) {
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  std::string found;
  for (int i = 0; found.empty() && i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
    // DNS names, e-mail addresses and URIs are all stored as IA5 strings.
    if (name->type == kind) found = text_of(name->d.ia5);
  }
  GENERAL_NAMES_free(names);
  return found;
}

}  // namespace

Result<Certificates> load_certificates(const config::Listener& listener) {
  ERR_clear_error();
  Certificates read;
  read.context = {SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
  if (!read.context) return Error{"OpenSSL cannot serve TLS"};
  configure(read.context.get());
  SKALD_RETURN_IF_ERROR(load_own(listener, read.context.get(), read));
  SKALD_RETURN_IF_ERROR(load_clients(listener, read.context.get()));
  if (!listener.psk_file.empty()) {
    auto keys = read_shared_keys(listener);
    SKALD_RETURN_IF_ERROR(keys);
    read.keys = std::make_shared<const config::SharedKeys>(std::move(*keys));
    require_keys(read.context.get(), listener.psk_hint);
    warn_if_public(listener.psk_file, "the pre-shared keys", read);
  } else {
    const std::unique_ptr<SSL_CTX, FreeBy<SSL_CTX_free>> client(SSL_CTX_new(TLS_client_method()));
    read.trial = try_handshake(listener.certificate_file, read.context.get(), client.get());
    if (!read.trial) read.warnings.push_back(read.trial.error().message);
  }
  const auto authorities = add_authorities(listener.client_ca_file, read.expiries);
  if (!listener.revoked_file.empty()) add_lists(listener.revoked_file, authorities, read.expiries);
  return read;
}

std::vector<Expiry> outgoing_expiries(const config::Options& options) {
  std::vector<Expiry> all;
  const auto read = [&all](const auto& client) {
    add_chain(client.certificate_file, all);
    add_authorities(client.ca_file, all, kOwnAuthoritiesMax);
  };
  std::ranges::for_each(options.bridges, read);
  std::ranges::for_each(options.sinks, read);
  add_authorities(options.auth.http_ca_file, all, kOwnAuthoritiesMax);
  return all;
}

Status check_outgoing_keys(const config::Options& options) {
  const auto check = [](std::string_view table, const auto& clients) -> Status {
    for (const auto& one : clients) {
      const auto own = read_all<Certificate>(one.certificate_file, &PEM_read_bio_X509_AUX, 1);
      const auto key = read_all<std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>>(
          one.key_file.empty() ? one.certificate_file : one.key_file, &PEM_read_bio_PrivateKey, 1);
      if (own.empty() || key.empty() || X509_check_private_key(own[0].get(), key[0].get()) == 1)
        continue;
      return Error{fmt::format("[[{}]] {}: {}", table, one.name,
                               wrong_key(one.certificate_file, one.key_file).message)};
    }
    return {};
  };
  SKALD_RETURN_IF_ERROR(check("bridge", options.bridges));
  return check("sink", options.sinks);
}

Expiry validity_of(const X509* certificate, const std::string& file, Expiry::Kind kind) {
  return {file, expiry_of(certificate), kind, seconds_of(X509_get0_notBefore(certificate))};
}

std::int64_t expiry_of(const X509* certificate) {
  return seconds_of(X509_get0_notAfter(certificate));
}

std::uint64_t issue_time_of(const X509* certificate) {
  const std::int64_t begins_s = seconds_of(X509_get0_notBefore(certificate));
  return time_in_serial_number(certificate).value_or(1000 * std::max<std::int64_t>(begins_s, 1));
}

std::string text_of_name(const X509_NAME* name) {
  const std::unique_ptr<BIO, FreeBy<BIO_free>> out(BIO_new(BIO_s_mem()));
  if (!out || X509_NAME_print_ex(out.get(), name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) <= 0)
    return {};
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string common_name_of(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  std::vector<const X509_NAME_ENTRY*> names;
  bool begins_at_root = false, ends_at_root = false;
  for (int i = 0; i < X509_NAME_entry_count(subject); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(subject, i);
    const int kind = OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry));
    if (kind == NID_commonName) names.push_back(entry);
    if (kind == NID_domainComponent || kind == NID_countryName || kind == NID_organizationName)
      (names.empty() ? begins_at_root : ends_at_root) = true;
  }
  if (names.empty()) return {};
  // X.501 begins a name at the root, but `openssl req -subj` keeps whichever order was typed. A
  // wrong guess would give all members of a group its name. Names joined by "+" have no order.
  if (begins_at_root) std::ranges::reverse(names);
  const auto text = [](const X509_NAME_ENTRY* one) {
    return text_of(X509_NAME_ENTRY_get_data(one));
  };
  const bool differ = std::ranges::count(names, text(names[0]), text) != std::ssize(names);
  if (differ && (begins_at_root == ends_at_root ||
                 X509_NAME_ENTRY_set(names[0]) == X509_NAME_ENTRY_set(names[1])))
    return {};
  return text(names[0]);
}

std::string fingerprint_of(const X509* certificate) {
  char digest[SHA256_DIGEST_LENGTH];
  if (X509_digest(certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(digest), nullptr) !=
      1)
    return {};
  return hex_text(std::string_view(digest, sizeof digest));
}

std::string user_of(const SSL* connection, config::UserFrom from) {
  const Certificate certificate(SSL_get1_peer_certificate(connection));
  if (!certificate || SSL_get_verify_result(connection) != X509_V_OK) return {};
  switch (from) {
    case config::UserFrom::connect:
    case config::UserFrom::psk_identity:
      return {};
    case config::UserFrom::common_name:
      return common_name_of(certificate.get());
    case config::UserFrom::dns_name:
      return alternative_name(certificate.get(), GEN_DNS);
    case config::UserFrom::email:
      return alternative_name(certificate.get(), GEN_EMAIL);
    case config::UserFrom::uri:
      return alternative_name(certificate.get(), GEN_URI);
    case config::UserFrom::fingerprint:
      return fingerprint_of(certificate.get());
  }
  return {};
}

}  // namespace skald::actors::net
