// The TLS material by which the nodes of a cluster know each other, read from the files of
// `[cluster]`: this node's certificate and key, the authority, and its revocation lists.
//
// Env and name of a node stand in the common name of its certificate (gossip::common_name).
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <vector>

#include "actors/net/expiries.h"
#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors::net {

struct NodeCertificates {
  std::shared_ptr<SSL_CTX> context;  ///< for calls in both directions; null: nodes talk without TLS
  std::vector<Expiry> expiries;      ///< of the node's certificate and of its authority
};

/// `common_name`: that the certificate must have. Fails if other nodes would refuse the
/// certificate, but for its dates: a wrong clock must not keep a node from starting or reloading.
/// The error names key and file.
Result<NodeCertificates> load_node_certificates(const config::ClusterOptions& cluster,
                                                const std::string& common_name);

/// Why `context`, which may be newer than the connection, refuses the certificate of the other
/// node: it is revoked, or of another authority. Empty: it does not. Requires: the handshake is
/// over.
std::string refusal_of_node(const SSL* connection, SSL_CTX* context);

}  // namespace skald::actors::net
