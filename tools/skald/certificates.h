// Creates the certificates with which the nodes of a cluster authenticate each other
// (actors/rpc/tls_stream.h), and those between nodes and their clients.
#pragma once

#include <string>

#include "config/base/result.h"

namespace skald::tools {

/// A certificate and its key, both as PEM.
struct Certificate {
  std::string certificate;
  std::string key;
};

/// Makes the certificate authority of one cluster. Anybody who has its key can issue certificates
/// that the cluster's nodes accept.
Result<Certificate> make_authority(int days, const char* name = "Skald cluster authority");
/// Listeners and devices have an authority of their own, so that no device can pass for a node.
inline constexpr const char* kClientAuthority = "Skald client authority";
/// Makes a certificate that is valid only for a server at `host`, a DNS name or an address.
Result<Certificate> make_server_certificate(const Certificate& authority, const std::string& host,
                                            int days);
/// Makes a certificate that is valid only for a client, whose user name is `user`.
Result<Certificate> make_device_certificate(const Certificate& authority, const std::string& user,
                                            int days);
/// Makes the certificate of the node whose `node.name` is `node`, in the environment `env`.
Result<Certificate> make_node_certificate(const Certificate& authority, const std::string& env,
                                          const std::string& node, int days);
/// Makes a revocation list that holds the entries of the old list `before` plus the certificate
/// `revoked`. Both are PEM text, and either may be empty. The new list is also PEM, and expires
/// together with the authority.
Result<std::string> make_revocation_list(const Certificate& authority, const std::string& before,
                                         const std::string& revoked);

}  // namespace skald::tools
