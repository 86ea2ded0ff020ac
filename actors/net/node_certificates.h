// The TLS material with which cluster nodes authenticate each other, read from the files of
// `[cluster]`: this node's certificate and key, the authority, and its revocation lists.
//
// The common name of a node's certificate contains the settings `cluster.env` and `node.name`
// (gossip::common_name).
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
  /// The TLS context for both outgoing and incoming connections; null if nodes talk without TLS.
  std::shared_ptr<SSL_CTX> context;
  std::vector<Expiry> expiries;  ///< expiry of the node's certificate and of its authority
};

/// Loads this node's certificates. Fails if other nodes would refuse them, or if the common name is
/// not `common_name`. Validity dates are not checked, because a wrong clock must not prevent a
/// start or reload. The error names the setting and the file.
Result<NodeCertificates> load_node_certificates(const config::ClusterOptions& cluster,
                                                const std::string& common_name);

/// The start of the validity of this node's certificate, in ms since 1970; 0 for a null `context`.
std::uint64_t valid_from_ms(const SSL_CTX* context);
/// True if the other node's chain is not valid yet. The handshake passes all the same, so that the
/// nodes can tell each other whose clock is wrong. The connection must carry nothing but hellos.
bool is_not_yet_valid(const SSL* connection);

/// Rechecks the other node's certificate against `context`, which may have been reloaded since the
/// handshake. Returns why it is refused (revoked, or from another authority), or empty if it is
/// accepted. Requires: the handshake is over.
std::string refusal_of_node(const SSL* connection, SSL_CTX* context);

}  // namespace skald::actors::net
