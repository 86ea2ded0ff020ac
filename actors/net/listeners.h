// All listeners of a node, including the admin port, and their certificates.
//
// The main thread changes them, at startup and on a reload. The listeners themselves are shared
// with the acceptor, the loops and the monitor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/net/expiries.h"
#include "actors/net/listening_socket.h"
#include "config/listener_changes.h"

namespace skald::actors::net {

/// Loads the TLS files of all listeners for `--check`, and returns the warnings. A certificate or
/// key that cannot be read is only a warning, because the check may run on another machine.
Result<std::vector<std::string>> check_listeners(const config::Options& options);

class Listeners {
 public:
  /// The part of a reload that concerns one listener.
  struct Step {
    config::ListenerChange change;
    std::shared_ptr<Listener> old{};       ///< null if it is opened
    std::shared_ptr<Listener> listener{};  ///< null if it is closed
    Certificates certificates{};
    std::vector<ListeningSocket> sockets{};
  };
  using Plan = std::vector<Step>;

  /// Creates the listeners and reads their certificates. Call it once, before any other function.
  /// An error message names the setting and the file at fault.
  Status make(const config::Options& options);
  /// Binds and listens for MQTT clients.
  Status open();
  /// Binds and listens on the admin port; nullopt if there is none.
  Result<std::optional<ListeningSocket>> open_admin();
  /// The most recently opened sockets. Thread-safe.
  std::vector<ListeningSocket> sockets() const { return *sockets_.newest(); }
  const std::optional<ListeningSocket>& admin_socket() const { return admin_socket_; }

  /// Plans a reload, and reads the certificate files of all listeners. Nothing changes.
  Result<Plan> read(const std::vector<config::Listener>& wanted) const;
  /// Opens the plan's new sockets. After an error, none of them is open; otherwise call use().
  Status bind(Plan& plan) const;
  /// Puts the plan in force, and returns a line for each change. The caller must then pass
  /// sockets() to the acceptor, which closes the others, and have the loops review their clients.
  std::vector<std::string> use(Plan plan);

  /// The expiry times of the listeners' certificates, authorities and revocation lists.
  std::vector<Expiry> expiries() const;

 private:
  std::vector<std::shared_ptr<Listener>> all_;  // in the file's order, and then admin_
  std::shared_ptr<Listener> admin_;             // the admin port's listener, or null
  // Connections and their identities refer to the settings that they began with.
  std::vector<std::shared_ptr<Listener>> retired_;
  Published<std::vector<ListeningSocket>> sockets_;
  std::optional<ListeningSocket> admin_socket_;
};

}  // namespace skald::actors::net
