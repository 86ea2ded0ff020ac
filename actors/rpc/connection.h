// One TCP connection to another node, in either direction, with Cap'n Proto RPC on it.
//
// Used only on the RPC thread. To destroy a connection from its own callback, use
// KjLoop::discard().
#pragma once

#include <capnp/rpc-twoparty.h>
#include <kj/async-io.h>
#include <kj/exception.h>
#include <openssl/ssl.h>

#include <string>

#include "actors/rpc/node.capnp.h"
#include "actors/rpc/vat_network.h"

namespace skald::actors {

/// A connection before RPC begins on it.
struct Stream {
  kj::Own<kj::AsyncIoStream> bytes;
  std::string remote;        ///< "10.0.0.7:41852"
  const SSL* tls = nullptr;  ///< owned by `bytes`; null: no TLS
};

/// The error message, without the library's source locations.
std::string brief(const kj::Exception& exception);

/// Returns an address such as "10.0.0.7:41852", or "unknown".
std::string remote_address(kj::AsyncIoStream& stream);

class Connection {
 public:
  /// An outgoing connection: the other node serves the Handshake.
  explicit Connection(Stream stream);
  /// An incoming connection: this node serves `handshake`.
  Connection(Stream stream, schema::Handshake::Client handshake);

  /// Returns the other node's Handshake interface. Requires: this node has dialled the connection.
  schema::Handshake::Client handshake();
  /// Returns a promise that is fulfilled when the connection ends. Use it to detect a disconnect.
  /// The exception of a failed RPC call is not reliable for that, because other failures have the
  /// same type.
  kj::Promise<void> ended() { return network_.ended(); }
  void compress() { network_.compress(); }
  /// True while TCP repeats what the other machine has not acknowledged.
  bool is_retransmitting();
  const std::string& remote() const { return stream_.remote; }
  /// Returns null without TLS.
  const SSL* tls() const { return stream_.tls; }

 private:
  Stream stream_;
  VatNetwork network_;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc_;
};

}  // namespace skald::actors
