// The certificates that a node uses for its listeners and for connections to other nodes. They are
// loaded at startup and on each reload, and monitored for expiry.
//
// Used from the main thread only.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <vector>

#include "actors/net/node_certificates.h"
#include "actors/state/node_state.h"
#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors {

class CertificatesInForce {
 public:
  /// `node` must outlive this object.
  explicit CertificatesInForce(NodeState& node) : node_(node) {}

  /// Creates the node's listeners and reads all certificates. An error message names the setting
  /// and the file at fault. Requires: the node has its rules.
  Status begin();
  /// Takes the wanted listeners and reloads the certificates, either all or none; see
  /// node::reload_refusal(). Returns the lines of net::Listeners::use(). Requires: in a cluster,
  /// the network is open. If it `only_checks`, it binds no port and changes nothing.
  Result<std::vector<std::string>> renew(const config::Options& wanted, bool only_checks = false);
  /// True, once, when the files that the last renew() has refused for their dates can be used.
  bool take_retry();
  /// Warns of certificates and revocation lists that expire soon. Call it often.
  void look();
  /// The TLS context for other nodes; null if nodes talk without TLS.
  const std::shared_ptr<SSL_CTX>& of_cluster() const { return of_cluster_.context; }

 private:
  Result<net::NodeCertificates> read_of_cluster(const config::Options& wanted) const;
  std::vector<net::Expiry> in_force() const;
  void note_expiries(const config::Options& wanted);

  NodeState& node_;
  net::NodeCertificates of_cluster_;
  std::vector<net::Expiry> refused_;
  std::shared_ptr<const config::Options> noted_;  // whose bridges and sinks are watched
};

}  // namespace skald::actors
