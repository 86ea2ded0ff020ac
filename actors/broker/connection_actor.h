// One client connection: a CAF actor on the loop of its socket. It moves bytes between the socket
// and the broker's connection (mqtt/broker/connections/connection.h).
//
// It owns the socket and both libevent events. While the events point to the actor, it holds a
// reference to itself, because an actor dies with its last handle. end() frees the socket and
// the events on the loop, so the destructor has nothing to do and may run on any thread.
//
// With CAF's control block, the actor exactly fills tcmalloc's size class of 1,152 bytes. One more
// field, here or in Connection or Session, costs 128 bytes a client.
#pragma once

#include <event2/event.h>
#include <event2/event_struct.h>

#include <caf/actor_control_block.hpp>

#include "actors/loop/light_actor.h"
#include "actors/messages/sockets.h"
#include "actors/net/transport.h"
#include "mqtt/broker/connections/client_transport.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::actors {

class LoopActor;

class ConnectionActor final : public LightActor, private broker::ClientTransport {
 public:
  ConnectionActor(caf::actor_config& config, LoopActor& loop_actor, Accepted accepted);

  const char* name() const override { return "connection"; }
  broker::Connection& connection() { return connection_; }
  /// Starts reading. Call it once, on the loop.
  void start();

 private:
  void on_exit_message(const caf::exit_msg& exit) override;

  static void on_readable(evutil_socket_t fd, short what, void* self) noexcept;
  static void on_writable(evutil_socket_t fd, short what, void* self) noexcept;
  void read();
  void announce();
  void serve_transport();

  // Implementation of broker::ClientTransport.
  Written write(const session::Output::Piece* pieces, std::size_t count) override;
  void await_room() override;
  void watch(bool reading) override;
  void probe() override { transport_.probe_when_idle(); }
  bool separate_segments() override { return transport_.separate_segments(); }
  std::size_t segment_bytes() const override { return transport_.segment_bytes(); }
  void introduce(broker::Peer& client, std::optional<std::string>& user) override;
  std::optional<broker::ClientCertificate> certificate() const override;
  std::string psk_identity() const override;
  const char* why_untrusted() override;
  const char* failure() const override { return transport_.failure(); }
  bool has_ended() const override { return transport_.has_ended(); }
  void end_output() override;
  void end() override;

  LoopActor& loop_actor_;
  const net::Listener& listener_;
  net::Transport transport_;
  const bool from_proxy_;              // the peer is a trusted proxy
  bool announced_ = false;             // announce() has run, so it must not log again
  bool wanted_ = true;                 // the broker wants input from the client
  std::uint32_t trusted_version_ = 0;  // see net::Listener::why_untrusted()
  event read_event_{};
  event* write_event_ = nullptr;
  broker::Connection connection_;
};

}  // namespace skald::actors
