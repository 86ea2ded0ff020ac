// All listeners of a node, including the admin port, and their certificates.
//
// Created at startup; the main thread rereads the certificates on a reload. The listeners
// themselves are shared with the acceptor, the loops and the monitor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/net/expiries.h"
#include "actors/net/listening_socket.h"

namespace skald::actors::net {

/// Loads the TLS files of all listeners for `--check`, and returns the warnings. A certificate or
/// key that cannot be read is only a warning, because the check may run on another machine.
Result<std::vector<std::string>> check_listeners(const config::Options& options);

class Listeners {
 public:
  /// Creates the listeners and reads their certificates. Call it once, before any other function.
  /// An error message names the setting and the file at fault.
  Status make(const config::Options& options);
  /// Binds and listens for MQTT clients.
  Result<std::vector<ListeningSocket>> open();
  /// Binds and listens on the admin port; nullopt if there is none.
  Result<std::optional<ListeningSocket>> open_admin();
  /// The most recently opened sockets, kept for their addresses. Thread-safe once the node serves.
  const std::vector<ListeningSocket>& sockets() const { return sockets_; }
  const std::optional<ListeningSocket>& admin_socket() const { return admin_socket_; }

  /// Reads the current certificate files of all listeners, in the order of the listeners.
  Result<std::vector<Certificates>> read_certificates() const;
  /// Sets the certificates for new connections. Requires: they come from read_certificates().
  void use(std::vector<Certificates> certificates);

  /// The expiry times of the listeners' certificates, authorities and revocation lists.
  std::vector<Expiry> expiries() const;

 private:
  std::vector<std::shared_ptr<Listener>> all_;
  std::shared_ptr<Listener> admin_;  // the admin port's listener, or null
  std::vector<ListeningSocket> sockets_;
  std::optional<ListeningSocket> admin_socket_;
};

}  // namespace skald::actors::net
