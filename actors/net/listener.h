// One `[[listener]]` while the node runs: the common settings of all its connections.
//
// Made at the start, shared by acceptor and loops. Only the certificates change, by a reload;
// connections keep those they began with.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "actors/net/certificates.h"
#include "actors/net/peer.h"
#include "actors/net/transport.h"
#include "actors/net/websocket_request.h"
#include "config/networks.h"
#include "config/options.h"

namespace skald::actors::net {

class Listener {
 public:
  /// Requires: `options` are those of a configuration that was accepted. Reads the certificates.
  static Result<std::shared_ptr<Listener>> make(const config::Listener& options);

  const config::Listener& options() const { return options_; }
  bool has_tls() const { return config::has_tls(options_.protocol); }

  /// "MQTT over TLS", for the log.
  const char* speaks() const;

  /// The layers for a new connection. Any thread.
  Transport open(int fd) const;
  /// The certificates for a new connection; null without TLS. Any thread.
  std::shared_ptr<SSL_CTX> context() const;
  /// Whether this peer may tell for which client it speaks.
  bool is_proxy(const Peer& peer) const;
  /// Whether the newest revocation lists hold a certificate of this connection's client.
  /// Requires: `transport` is of open(). On the connection's thread.
  bool revokes(const Transport& transport) const;

  /// Reads the certificate files as they are now; nothing without TLS.
  Result<Certificates> read_certificates() const;
  /// New connections get these.
  void use(Certificates certificates);
  /// When the certificate expires, in seconds since 1970; 0 without TLS.
  std::int64_t certificate_ends_s() const;

 private:
  Listener(const config::Listener& options, config::Networks proxies);

  const config::Listener options_;
  const config::Networks proxies_;
  const WebSocketRules rules_;
  mutable std::mutex mutex_;
  Certificates certificates_;  // guarded by mutex_
};

}  // namespace skald::actors::net
