// The run-time state of one `[[listener]]`: the settings and certificates that all its connections
// share.
//
// Shared by the acceptor and the loops. Its settings never change: a reload makes a successor. Open
// connections keep their old settings and certificates, and are judged by the new authorities.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "actors/net/certificates.h"
#include "actors/net/peer.h"
#include "actors/net/transport.h"
#include "actors/process/published.h"
#include "config/networks.h"
#include "config/options.h"
#include "mqtt/protocol/websocket/handshake.h"

namespace skald::actors::net {

class Listener {
 public:
  /// The clients of `predecessor`, if there is one, are judged and closed with those of this
  /// listener. Requires: `options` come from a validated configuration.
  explicit Listener(const config::Listener& options, const Listener* predecessor = nullptr);

  const config::Listener& options() const { return options_; }
  bool has_tls() const { return config::has_tls(options_.protocol); }

  /// The protocol in words for the log, such as "MQTT over TLS".
  const char* speaks() const;

  /// Builds the transport layers for a new connection. Thread-safe.
  Transport open(int fd) const;
  /// The certificates for a new connection; null without TLS. Thread-safe.
  std::shared_ptr<SSL_CTX> context() const { return certificates()->context; }
  /// True if this peer is a trusted proxy, which may report its client's address.
  bool is_proxy(const Peer& peer) const;
  /// Judges the client by close(), and by the newest authorities, revocation lists or keys.
  /// `version` begins as 0, and spares the work until these change. Call it on the connection's
  /// thread. Requires: `transport` comes from open(), and its handshake has ended.
  const char* why_untrusted(const Transport& transport, std::uint32_t& version) const;

  /// Reads the files that are to replace this listener's. Without TLS the result is empty.
  Result<Certificates> read_certificates(const config::Listener& wanted) const;
  /// Sets the certificates for new connections. Call it before the first one.
  void use(Certificates certificates);
  /// Thread-safe.
  std::shared_ptr<const Certificates> certificates() const { return trust_->certificates.newest(); }
  /// Makes `why` the verdict on all its clients, and frees the certificates.
  void close(const char* why);

 private:
  struct Trust {
    Published<Certificates> certificates;
    std::atomic<const char*> why_closed = nullptr;
  };

  const config::Listener options_;
  const config::Networks proxies_;
  const websocket::Rules rules_;
  const std::shared_ptr<Trust> trust_;
};

}  // namespace skald::actors::net
