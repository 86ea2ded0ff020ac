// The origin of a client's connection.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "config/options.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/login_dialect.h"

namespace skald::dist {
class InboxMatches;
}

namespace skald::broker {

struct Peer {
  std::string address;  // the IP address as text, or a label such as "unix"
  std::uint16_t port = 0;
  std::uint16_t local_port = 0;  // the listener's port
  bool loopback = false;
  // The listener's rule for clients that send no credentials.
  config::Anonymous anonymous = config::Anonymous::standard;
  auth::LoginDialect dialect{};
  const config::Listener* listener = nullptr;  // lasts as long as the node; may be null
  /// The identity of a client that the node itself runs, such as a bridge; it needs no login. Null
  /// for a network client.
  auth::IdentityRef own{};
  /// For an importer, the queue that gets all its publishes, whatever their topics. Null for other
  /// clients, whose publishes are routed normally.
  std::shared_ptr<const dist::InboxMatches> queue{};
  /// The connection's serial number, less than 2^56. It increases with each connection of the node,
  /// across all loops and restarts.
  std::uint64_t number = 0;

  /// Takes the rules of the listener that has accepted the connection.
  void set_listener(const config::Listener& options) {
    listener = &options;
    anonymous = options.anonymous;
    dialect = auth::LoginDialect::of(options);
  }
  std::string_view default_role() const {
    return listener ? listener->default_role : std::string_view();
  }
  /// The only tenant that the client may belong to; empty: any.
  std::string_view only_tenant() const { return listener ? listener->tenant : std::string_view(); }
};

}  // namespace skald::broker
