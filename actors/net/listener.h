// The run-time state of one `[[listener]]`: the settings and certificates that all its connections
// share.
//
// Created at startup, and shared by the acceptor and the loops. A reload changes only the
// certificates; open connections keep their old ones, and are judged by the new authorities.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>

#include "actors/net/certificates.h"
#include "actors/net/peer.h"
#include "actors/net/transport.h"
#include "config/networks.h"
#include "config/options.h"
#include "mqtt/protocol/websocket/handshake.h"

namespace skald::actors::net {

class Listener {
 public:
  /// Creates a listener and reads its certificates. Requires: `options` come from a validated
  /// configuration.
  static Result<std::shared_ptr<Listener>> make(const config::Listener& options);

  const config::Listener& options() const { return options_; }
  bool has_tls() const { return config::has_tls(options_.protocol); }

  /// The protocol in words for the log, such as "MQTT over TLS".
  const char* speaks() const;

  /// Builds the transport layers for a new connection. Thread-safe.
  Transport open(int fd) const;
  /// The certificates for a new connection; null without TLS. Thread-safe.
  std::shared_ptr<SSL_CTX> context() const;
  /// True if this peer is a trusted proxy, which may report its client's address.
  bool is_proxy(const Peer& peer) const;
  /// Judges the client by the newest authorities, revocation lists (chain.h) or pre-shared keys.
  /// `version` begins as 0, and spares the work until these change. Call it on the connection's
  /// thread. Requires: `transport` comes from open(), and its handshake has ended.
  const char* why_untrusted(const Transport& transport, std::uint32_t& version) const;

  /// Reads the current certificate files. Without TLS the result is empty.
  Result<Certificates> read_certificates() const;
  /// Sets the certificates for new connections.
  void use(Certificates certificates);
  /// The certificate's expiry time, in seconds since 1970; 0 without TLS.
  std::int64_t certificate_ends_s() const;
  std::vector<Expiry> expiries() const;

 private:
  Listener(const config::Listener& options, config::Networks proxies);
  std::shared_ptr<const config::SharedKeys> keys() const;

  const config::Listener options_;
  const config::Networks proxies_;
  const websocket::Rules rules_;
  std::atomic<std::uint32_t> version_ = 0;  // counts use()
  mutable std::mutex mutex_;
  Certificates certificates_;  // guarded by mutex_
};

}  // namespace skald::actors::net
