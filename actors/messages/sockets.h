// Messages that hand sockets over to the acceptor and the loops.
#pragma once

#include <memory>
#include <vector>

#include "mqtt/access/auth/identity.h"
#include "mqtt/broker/loop/peer.h"
#include "mqtt/state/dist/types.h"

namespace skald::actors::net {
class Listener;
}

namespace skald::actors {

/// An accepted socket and where it comes from.
struct Accepted {
  int fd = -1;
  broker::Peer from;
  bool from_proxy = false;  // the peer is a trusted proxy
  const net::Listener* listener = nullptr;
};

/// Acceptor -> loop actor: hands these sockets over to the loop.
struct AcceptedSockets {
  std::vector<Accepted> sockets;
};

/// Bridge, sink, monitor or admin actor -> acceptor: serve this socket as an internal client of the
/// node.
struct OwnClient {
  int fd = -1;
  auth::IdentityRef identity;  // made by auth::own_identity()
  // If set, all publishes of this client go into this queue, whatever their topics. Used by
  // importers.
  std::shared_ptr<const dist::InboxMatches> queue{};
};

}  // namespace skald::actors
