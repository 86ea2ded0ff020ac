// The interface through which the broker exchanges bytes with one client. It is implemented by a
// socket and its protocol layers (actors/broker/connection_actor.h), and by a pipe in the
// simulator.
//
// Bytes from the client come through Connection::space() and received().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "mqtt/broker/loop/peer.h"
#include "mqtt/broker/session/output.h"

namespace skald::broker {

struct ClientCertificate {
  std::string subject;
  std::string issuer;
  std::int64_t ends_s = 0;      ///< since 1970
  std::uint64_t issued_ms = 1;  ///< since 1970; never 0; a renewal may keep it
  std::int64_t begins_s = 0;
};

class ClientTransport {
 public:
  struct Written {
    std::size_t size = 0;  // bytes taken from the pieces, in order
    // True if the transport accepts no more bytes for now. Some accepted bytes may still be unsent.
    bool full = false;
    bool broken = false;
  };
  /// Sends as much of the pieces as the transport can take. Call it even with no pieces, because
  /// the transport may have bytes of its own to send.
  virtual Written write(const session::Output::Piece* pieces, std::size_t count) = 0;
  /// Requests a call of Connection::writable() when the client can take more bytes.
  virtual void await_room() = 0;
  /// Starts or stops reading from the client. Unread bytes stay in the transport, and cause
  /// back-pressure.
  virtual void watch(bool reading) = 0;
  /// Lets the network probe for a vanished client. Used when the client has turned keep alive off.
  virtual void probe() = 0;
  /// Detects a small TCP stack. If the client has one, each write() of up to segment_bytes() is
  /// from now on a TCP segment of its own, and the result is true.
  virtual bool separate_segments() { return false; }
  /// Requires: separate_segments() has returned true.
  virtual std::size_t segment_bytes() const { return 0; }
  /// Called when CONNECT has arrived. If there is a proxy, fills in the client address that it has
  /// reported. If the listener takes user names from certificates or keys, and the client has one,
  /// fills in that name, which may be empty.
  virtual void introduce(Peer&, std::optional<std::string>&) {}
  /// The certificate that the client has shown, if any.
  virtual std::optional<ClientCertificate> certificate() const { return std::nullopt; }
  /// The identity of the pre-shared key that the client has proved to have; empty if none.
  virtual std::string psk_identity() const { return {}; }
  /// Why its listener, certificate or key no longer admits the client: a literal, or null.
  virtual const char* why_untrusted() { return nullptr; }
  /// The reason for which the transport aborted the connection; empty if the connection just broke.
  virtual const char* failure() const { return ""; }
  /// True if the client has closed its side and no bytes are left to read.
  virtual bool has_ended() const = 0;
  /// Shuts down the sending side. Reading continues.
  virtual void end_output() = 0;
  /// Called when the broker no longer refers to the connection. The transport and the Connection
  /// may now be freed.
  virtual void end() = 0;

 protected:
  ~ClientTransport() = default;
};

}  // namespace skald::broker
