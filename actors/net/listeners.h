// All listeners of a node, that of the admin port among them, and the certificates that they serve
// with.
//
// Made at the start; main reads the certificates anew when it is told to reload. The listeners
// themselves are shared with acceptor, loops and monitor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/net/expiries.h"
#include "actors/net/listening_socket.h"

namespace skald::actors::net {

class Listeners {
 public:
  /// Reads the certificates. Once, before all others. Errors name section, key and file.
  Status make(const config::Options& options);
  /// Binds and listens for MQTT clients.
  Result<std::vector<ListeningSocket>> open();
  /// The same for operators; absent: there is no admin port.
  Result<std::optional<ListeningSocket>> open_admin();
  /// The sockets that were opened last, for their addresses. Any thread, once the node serves.
  const std::vector<ListeningSocket>& sockets() const { return sockets_; }
  const std::optional<ListeningSocket>& admin_socket() const { return admin_socket_; }

  /// Reads their certificate files as they are now, in the order of the listeners.
  Result<std::vector<Certificates>> read_certificates() const;
  /// New connections get these. Requires: of read_certificates().
  void use(std::vector<Certificates> certificates);

  /// When their certificates expire.
  std::vector<Expiry> expiries() const;

 private:
  std::vector<std::shared_ptr<Listener>> all_;
  std::shared_ptr<Listener> admin_;  // one of them, or null
  std::vector<ListeningSocket> sockets_;
  std::optional<ListeningSocket> admin_socket_;
};

}  // namespace skald::actors::net
