// The HTTP/1.1 server for operators. It serves metrics, health checks, the API and the web page.
//
// Runs on the control loop, which serves no MQTT clients, and parses with Boost.Beast. It manages
// connections itself, because peers may be slow or hostile, and libevent's server limits neither
// the number of connections nor the duration of a request.
//
// With certificates it speaks HTTPS. The first byte of a connection shows whether TLS follows, so
// local programs may still use plain HTTP. Plain HTTP from other machines is then refused.
//
// Limits:
// * One request per connection, with at most kHeadMax bytes of headers and kBodyMax bytes of body.
// * kConnectionsMax connections. A further one evicts the oldest connection of the address that has
//   the most. Connections with a valid token are evicted last, so a flood does not lock operators
//   out.
// * Timeouts: kTimeout for the TLS handshake and the request, kAnswerTimeout for the node to
//   produce the response, and kTimeout for the peer to read it.
// * kAcceptsAtOnce accepts per round, which leaves time for other work.
#pragma once

#include <event2/event.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/http/exchange.h"
#include "actors/net/listening_socket.h"

namespace skald::actors::http {

class Server {
 public:
  static constexpr std::size_t kConnectionsMax = 32;
  static constexpr std::size_t kHeadMax = 8192;
  static constexpr std::size_t kBodyMax = 128 << 10;
  static constexpr int kAcceptsAtOnce = 8;
  static constexpr timeval kTimeout{10, 0};
  static constexpr timeval kAnswerTimeout{15, 0};
  static constexpr std::size_t kStreamMax = 256 << 10;  // limit on the unsent bytes of a stream

  /// Called with each request. If it returns no response, the owner calls answer() later.
  using Asked =
      std::function<std::optional<Response>(std::uint64_t number, const Request& request)>;
  struct Counters {
    std::uint64_t requests = 0;
    std::uint64_t refused = 0;  // requests that are not understood
    std::uint64_t timeouts = 0;
    std::uint64_t displaced = 0;  // connections closed because kConnectionsMax was reached
  };

  /// Takes ownership of the socket. Requires: `socket.listener` is set.
  Server(event_base* base, net::ListeningSocket socket, Asked asked);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Resumes accepting after file descriptors have run out. Call it once a second.
  void tick();
  /// Sends the response to request `number`. Does nothing if the peer has disconnected.
  void answer(std::uint64_t number, const Response& response);
  /// Begins a streaming response. The body of `response` is sent first, and stream() sends more.
  /// `ended` is called once, when the peer disconnects or has read nothing for kAnswerTimeout.
  void begin_stream(std::uint64_t number, const Response& response, std::function<void()> ended);
  /// Sends the next piece. Drops it and returns false if the peer has gone, or more than kStreamMax
  /// bytes are still unsent.
  bool stream(std::uint64_t number, std::string_view piece);
  void end_stream(std::uint64_t number);
  /// Marks the request as an operator's, so that its connection is evicted last.
  void trust(std::uint64_t number);
  const Counters& counters() const { return counters_; }
  std::size_t connections() const { return connections_.size(); }

 private:
  struct Connection;

  static void on_accept(evutil_socket_t fd, short what, void* self) noexcept;
  void add(int fd, net::Peer peer);
  void begin(Connection& connection);
  void make_room();
  void read(Connection& connection);
  void requested(Connection& connection);
  void send(Connection& connection, const Response& response);
  static void send_head(const Connection& connection, const Response& response,
                        const std::string& length);
  void close(std::uint64_t number);

  event_base* const base_;
  const Asked asked_;
  const net::ListeningSocket socket_;
  event* accept_event_ = nullptr;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;  // the oldest first
  Counters counters_;
};

}  // namespace skald::actors::http
