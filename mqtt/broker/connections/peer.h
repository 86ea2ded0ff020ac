// Where a client comes from, and when.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "config/options.h"
#include "mqtt/auth/identity.h"

namespace skald::dist {
class InboxMatches;
}

namespace skald::broker {

struct Peer {
  std::string address;  // numeric
  std::uint16_t port = 0;
  std::uint16_t local_port = 0;  // the listener's
  bool loopback = false;
  config::Anonymous anonymous = config::Anonymous::standard;  // of the listener
  /// Of a client of the node itself, which needs no login. Null: a client of the network.
  auth::IdentityRef own{};
  /// Of an importer: its publishes go into this queue, whatever their topics. Null: as usual.
  std::shared_ptr<const dist::InboxMatches> queue{};
  /// Grows with each connection of the node, whichever loop has it, also over restarts. Below 2^56.
  std::uint64_t number = 0;
};

}  // namespace skald::broker
