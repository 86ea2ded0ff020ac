// The TLS material of one listener, read from its files: certificates, key, client authority,
// revocation list, pre-shared keys.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/net/expiries.h"
#include "config/base/result.h"
#include "config/key_claim.h"
#include "config/options.h"

namespace skald::actors::net {

struct Certificates {
  std::shared_ptr<SSL_CTX> context;
  std::shared_ptr<const config::SharedKeys> keys;  // null without a `psk_file`
  std::int64_t ends_s = 0;       // earliest expiry in the listener's own chain, since 1970
  std::vector<Expiry> expiries;  // of that chain, the clients' authorities and their lists
  std::vector<std::string> warnings;
  Status trial{};  // of a handshake with a usual client; special devices may manage all the same
};

/// Reads the listener's certificate files into a TLS context. An error names the file and says what
/// is wrong with it.
Result<Certificates> load_certificates(const config::Listener& listener);

/// Reads the expiry times from the files with which bridges, sinks and `[auth]` connect to servers.
/// A file that cannot be read has none; the connection reports that.
std::vector<Expiry> outgoing_expiries(const config::Options& options);

/// Fails if the key of a bridge or sink is not that of its certificate. Other faults of these files
/// are left to the connection, because the libraries of sinks also read encrypted keys.
Status check_outgoing_keys(const config::Options& options);

/// The dates of a certificate in `file`.
Expiry validity_of(const X509* certificate, const std::string& file,
                   Expiry::Kind kind = Expiry::Kind::certificate);
/// The certificate's expiry time, in seconds since 1970.
std::int64_t expiry_of(const X509* certificate);
/// The time in its serial number, or else the start of its validity; in ms since 1970, never 0.
std::uint64_t issue_time_of(const X509* certificate);
/// Writes a subject or issuer as in RFC 2253, such as "CN=meter-7,O=Example".
std::string text_of_name(const X509_NAME* name);
/// Returns the certificate's common name (CN). Of several, it is the most specific one: that at the
/// other end of the subject than DC, C and O. Empty if there is none, or the order is unclear.
std::string common_name_of(const X509* certificate);

/// The SHA-256 of the certificate's DER form, in hexadecimal.
std::string fingerprint_of(const X509* certificate);

/// The user name in a client's verified certificate. Empty if there is no such certificate, or it
/// has no name of the wanted kind.
std::string user_of(const SSL* connection, config::UserFrom from);

}  // namespace skald::actors::net
