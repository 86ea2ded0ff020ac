// The carrier of one connection's bytes, as the loop's broker sees it: a socket with the layers
// between it and MQTT (actors/net/connection_actor.h), or a pipe of the simulator.
//
// Bytes from the client come through Connection::space() and received().
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "mqtt/broker/connections/peer.h"
#include "mqtt/session/output.h"

namespace skald::broker {

class ClientTransport {
 public:
  struct Written {
    std::size_t size = 0;  // of the pieces, in order
    bool full = false;     // the client takes no more for now, perhaps not even all of this
    bool broken = false;
  };
  /// Also without pieces: the transport may have bytes of its own to send.
  virtual Written write(const session::Output::Piece* pieces, std::size_t count) = 0;
  /// Connection::writable() is to be called when the client takes more.
  virtual void await_room() = 0;
  /// Whether the client is read; otherwise its bytes stay where they are, and hold it back.
  virtual void watch(bool reading) = 0;
  /// The client asks for no keep alive: only the network can tell that it has vanished.
  virtual void probe() = 0;
  /// Tells the facts that the transport has learnt about the client; called when its CONNECT has
  /// come: the address that a proxy tells, and the user that a certificate names (empty: it names
  /// none).
  virtual void introduce(Peer&, std::optional<std::string>&) {}
  /// The client has shown a certificate that is revoked by now.
  virtual bool is_revoked() const { return false; }
  /// Why the transport has given the connection up; empty: it just broke.
  virtual const char* failure() const { return ""; }
  /// The client has closed its side and left nothing to be read.
  virtual bool has_ended() const = 0;
  /// Nothing more is written. The client is still read.
  virtual void end_output() = 0;
  /// The broker has forgotten the connection: transport and connection may be freed.
  virtual void end() = 0;

 protected:
  ~ClientTransport() = default;
};

}  // namespace skald::broker
