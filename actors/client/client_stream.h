// The byte stream that connects a client::Client to another broker or to the local node.
//
// Used on the thread of its loop. Connecting is asynchronous: the owner calls poll() periodically,
// and is notified of socket events.
#pragma once

#include <event2/event.h>

#include <caf/fwd.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/client/lookup.h"
#include "actors/net/client_tls.h"
#include "actors/net/tls_layer.h"
#include "actors/net/transport.h"
#include "actors/net/websocket_client.h"
#include "config/bridges.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/protocol/client/stream.h"

namespace skald::actors {

class ClientStream final : public client::Stream {
 public:
  /// `on_event` is called when the socket is readable or writable, or its state changes.
  ClientStream(event_base* base, std::function<void()> on_event);
  ~ClientStream() override { close(); }
  ClientStream(const ClientStream&) = delete;
  ClientStream& operator=(const ClientStream&) = delete;

  enum class State : std::uint8_t { closed, connecting, open, failed };

  /// Starts connecting to the remote broker. Requires: the state is `closed`.
  void connect(const config::BridgeOptions& options, const std::string& address);
  /// Connects to the local node through a socket pair whose other end the acceptor serves.
  /// Requires: the state is `closed`.
  void connect(const caf::actor& acceptor, auth::IdentityRef identity);
  /// Advances the connection attempt without blocking.
  void poll();
  /// Sends as much as possible without blocking, then closes the connection.
  void close();
  /// Closes the connection, and discards all that TCP has not sent yet.
  void abort();

  State state() const { return state_; }
  bool is_open() const override { return state_ == State::open; }
  /// The reason for State::failed.
  const std::string& why() const override { return why_; }

  /// Appends the available input to `in`: up to 64 KiB, plus whatever the transport has already
  /// buffered.
  void read(std::string& in) override;
  /// Sends the bytes of `out`, and empties it. Leaves `out` untouched while bytes from an earlier
  /// call are still unsent.
  void write(std::string& out) override;
  std::size_t unsent() const override { return sending_.size() - sent_; }
  /// The bytes that write() has taken on this connection, and about how many of them TCP has
  /// acknowledged.
  std::uint64_t taken() const { return taken_; }
  std::uint64_t acknowledged() const;
  /// Sets whether on_event is called when there is something to read.
  void watch(bool reading) override;

 private:
  static void on_socket(evutil_socket_t fd, short what, void* self) noexcept;
  void fail(std::string why);
  void try_next();
  void on_connected();
  void shake_hands();
  void go_on_connecting();
  void flush();
  void await(short what);

  event_base* const base_;
  const std::function<void()> on_event_;
  State state_ = State::closed;
  std::string why_;
  config::BridgeOptions options_;
  config::BridgeAddress to_;
  Lookup lookup_;
  std::vector<SocketAddress> addresses_;  // the host's addresses that are still to be tried
  int fd_ = -1;                           // the socket, until transport_ takes it over
  std::shared_ptr<SSL_CTX> trust_;
  std::unique_ptr<net::Transport> transport_;
  net::TlsLayer* tls_ = nullptr;  // the TLS layer of transport_
  net::WebSocketClient* websocket_ = nullptr;
  event* event_ = nullptr;
  short awaited_ = 0;
  std::uint64_t taken_ = 0;
  std::string sending_;
  std::size_t sent_ = 0;  // bytes of sending_ that are already sent
};

}  // namespace skald::actors
