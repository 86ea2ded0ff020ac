// Makes and reads certificates and revocation lists: those with which the nodes of a cluster
// authenticate each other (actors/rpc/socket.h), and those between nodes and their clients.
//
// All of them are PEM text. They are backdated by an hour, for machines whose clocks differ.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/base/result.h"

namespace skald::tools {

struct Certificate {
  std::string certificate;
  std::string key;
};

/// How long a certificate lasts by default. An authority lasts 30 years.
inline constexpr int kCertificateDays = 3650;

/// Makes the certificate authority of the cluster `env`, with a name that no other has. Anybody who
/// has its key can issue certificates that the cluster's nodes accept.
Result<Certificate> make_cluster_authority(const std::string& env);
/// Listeners and devices have an authority of their own, so that no device can pass for a node.
Result<Certificate> make_client_authority();
/// Makes a certificate that is valid only for a server. `hosts` are its DNS names and addresses, at
/// least one; "localhost" includes 127.0.0.1.
Result<Certificate> make_server_certificate(const Certificate& authority,
                                            const std::vector<std::string>& hosts, int days);
/// Makes a certificate that is valid only for a client, whose user name is `user`.
Result<Certificate> make_device_certificate(const Certificate& authority, const std::string& user,
                                            int days);
/// Makes the certificate of the node whose `node.name` is `node`, in the environment `env`.
Result<Certificate> make_node_certificate(const Certificate& authority, const std::string& env,
                                          const std::string& node, int days);
/// Makes a certificate with the key, names and purpose of `certificate`, and with `more_hosts`. It
/// keeps the issue time (actors/net/serial_number.h), so that a renewal does not admit the device
/// of a deleted user.
Result<std::string> renew_certificate(const Certificate& authority, const std::string& certificate,
                                      int days, const std::vector<std::string>& more_hosts);
/// Certifies the authority `successor` for clients that trust only `authority`, until that ends.
Result<std::string> cross_sign(const Certificate& authority, const std::string& successor);
/// Makes a revocation list that holds the entries of the list `before` plus the certificates in
/// `revoked`. Either may be empty; both must be of `authority`. The list ends with the authority.
Result<std::string> make_revocation_list(const Certificate& authority, const std::string& before,
                                         const std::string& revoked);

struct CertificateFacts {
  std::string common_name;
  std::string env;     ///< of a node or of make_cluster_authority(); otherwise empty
  std::string key_id;  ///< a hash of the public key, in hexadecimal
  std::string serial;
  std::vector<std::string> hosts;  ///< its DNS names and addresses
  std::int64_t ends_s = 0;         ///< since 1970
  int days = 0;                    ///< from its start to its end
  bool is_authority = false;
  bool may_cross_sign = false;  ///< an unexpired authority whose path length allows another one
  bool is_listener = false;     ///< it is valid only for a server
};

/// Reads the first certificate in `text`, if there is one.
std::optional<CertificateFacts> facts_of(const std::string& text);
/// The serial numbers on a revocation list.
std::set<std::string> serials_on(const std::string& list);
/// Splits a file into its certificates, lists and keys.
std::vector<std::string> pem_blocks(const std::string& text);
/// True if `authority` has signed `item`, a certificate or a revocation list.
bool has_signed(const std::string& authority, const std::string& item);
bool is_key_of(const std::string& key, const std::string& certificate);

}  // namespace skald::tools
