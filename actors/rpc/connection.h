// One TCP connection to another node, in either direction, with Cap'n Proto RPC on it.
//
// Used only on the RPC thread. To destroy a connection from its own callback, use
// KjLoop::discard().
#pragma once

#include <capnp/rpc-twoparty.h>
#include <kj/exception.h>
#include <openssl/ssl.h>

#include <string>

#include "actors/rpc/node.capnp.h"
#include "actors/rpc/vat_network.h"

namespace skald::actors {

/// The error message, without the library's source locations.
std::string brief(const kj::Exception& exception);

class Connection {
 public:
  /// An outgoing connection: the other node serves the Handshake.
  explicit Connection(kj::Own<Socket> socket);
  /// An incoming connection: this node serves `handshake`.
  Connection(kj::Own<Socket> socket, schema::Handshake::Client handshake);

  /// Returns the other node's Handshake interface. Requires: this node has dialled the connection.
  schema::Handshake::Client handshake();
  /// Returns a promise that is fulfilled when the connection ends. Use it to detect a disconnect.
  /// The exception of a failed RPC call is not reliable for that, because other failures have the
  /// same type.
  kj::Promise<void> ended() { return network_.ended(); }
  VatNetwork& network() { return network_; }
  bool is_retransmitting() const { return socket_->is_retransmitting(); }
  const std::string& remote() const { return socket_->remote(); }
  /// Returns null without TLS.
  const SSL* tls() const { return socket_->tls(); }

 private:
  kj::Own<Socket> socket_;
  VatNetwork network_;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc_;
};

}  // namespace skald::actors
