// The actor that accepts client connections, and hands each socket to the loop with the fewest
// connections.
//
// A single acceptor serves all listeners, on the first loop. It does not set SO_REUSEPORT, because
// a second instance of the program could then silently take half of the clients. At the connection
// limit, it closes new connections immediately and counts them.
#pragma once

#include <event2/event.h>

#include <vector>

#include "actors/loop/pinned.h"
#include "actors/messages/listen.h"
#include "actors/messages/sockets.h"
#include "actors/net/listening_socket.h"
#include "actors/state/node_state.h"

namespace skald::actors {

class Acceptor final : public Pinned {
 public:
  Acceptor(caf::actor_config& config, NodeState& node) : Pinned(config), node_(node) {}

  const char* name() const override { return "acceptor"; }
  Handlers make_handlers() override;
  void on_exit() override { listen({}); }

 private:
  /// Maximum number of connections accepted in one wake-up. It is large enough to empty a listen
  /// backlog, so during a connection storm new connections wait in the loops
  /// (mqtt/broker/connections/handshake_queue.h) and do not overflow the backlog.
  static constexpr int kAcceptsPerWake = 1024;

  void listen(const Listen& wanted);
  static void on_acceptable(evutil_socket_t fd, short what, void* self) noexcept;
  void accept_some(int fd);
  void take_own(const OwnClient& client);
  Accepted& place(int fd, std::vector<AcceptedSockets>& by_loop);
  void hand_out(std::vector<AcceptedSockets> by_loop);
  bool accept_one(int fd, std::vector<AcceptedSockets>& by_loop);
  void log_refusal(const net::Peer& peer, std::uint16_t port, bool is_full);
  void pause_accepting();

  struct Listening {
    net::ListeningSocket socket;
    event* accept_event = nullptr;
  };

  NodeState& node_;
  std::vector<Listening> listening_;
  event* resume_event_ = nullptr;
  // The listener settings for clients that the node itself runs: plain MQTT, without an address.
  const net::Listener for_own_{config::Listener{}};
  std::uint64_t next_refusal_line_us_ = 0;
  std::uint64_t last_number_ = 0;  // the last broker::Peer::number assigned
};

}  // namespace skald::actors
