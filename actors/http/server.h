// The HTTP/1.1 server for operators. It serves metrics, health checks, the API and the web page.
//
// Runs on the control loop, which serves no MQTT clients, and parses with Boost.Beast. It manages
// connections itself, because peers may be slow or hostile, and libevent's server limits neither
// the number of connections nor the duration of a request.
//
// With certificates it speaks HTTPS. The first byte of a connection shows whether TLS follows, so
// local programs may still use plain HTTP. Plain HTTP from other machines is then refused.
//
// A connection is *trusted* once the owner has called trust() for one of its requests. Only the
// responses to such requests keep the connection alive. Requests are served one after the other.
//
// Limits:
// * kHeadMax bytes of headers and kBodyMax bytes of body for each request. Only kLargeMax requests
//   at a time may have more than kSmallBody; further ones get 429. The owner can admit a longer
//   body by admit_longer().
// * `connections_max` connections. A further one evicts the oldest untrusted connection of the
//   address that has the most, so a flood does not lock operators out. One place in kUntrustedPart
//   is never given to a trusted connection, so probes always find room.
// * Timeouts: kTimeout for the TLS handshake and the request, kAnswerTimeout for the node to
//   produce the response, kTimeout for the peer to read it, and kIdleTimeout until the next
//   request.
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

#include "actors/net/listening_socket.h"
#include "mqtt/operations/api/exchange.h"

namespace skald::actors::http {

using api::Request;
using api::Response;

class Server {
 public:
  static constexpr std::size_t kUntrustedPart = 8;
  static constexpr std::size_t kHeadMax = 8192;
  static constexpr std::size_t kBodyMax = 1 << 20;
  static constexpr std::size_t kSmallBody = 128 << 10;
  static constexpr std::size_t kLargeMax = 64;
  static constexpr int kAcceptsAtOnce = 8;
  static constexpr timeval kTimeout{10, 0};
  static constexpr timeval kAnswerTimeout{25, 0};
  static constexpr timeval kStreamTimeout{15, 0};
  /// Longer than the 60 s of many proxies, so that the peer closes first and loses no request.
  static constexpr timeval kIdleTimeout{75, 0};
  static constexpr std::size_t kStreamMax = 256 << 10;  // limit on the unsent bytes of a stream

  /// Called with each request. If it returns no response, the owner calls answer() later.
  using Asked =
      std::function<std::optional<Response>(std::uint64_t number, const Request& request)>;
  /// Called with the head of a request whose body has not arrived yet. If it returns a response,
  /// the body is never stored, so peers without a token cannot fill the memory.
  using Screen = std::function<std::optional<Response>(std::uint64_t number, const Request& head)>;
  struct Counters {
    std::uint64_t requests = 0;
    std::uint64_t refused = 0;  // requests that are not understood
    std::uint64_t timeouts = 0;
    std::uint64_t displaced = 0;  // connections closed to make room for newer ones
  };

  /// Takes ownership of the socket. Requires: `socket.listener` is set.
  Server(event_base* base, net::ListeningSocket socket, std::size_t connections_max, Screen screen,
         Asked asked);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Resumes accepting after file descriptors have run out. Call it once a second.
  void tick();
  /// Sends the response to request `number`. Calls `sent` once the response has left, or
  /// the connection has ended.
  void answer(std::uint64_t number, const Response& response, std::function<void()> sent = {});
  /// Begins a streaming response. The body of `response` is sent first, and stream() sends more.
  /// `ended` is called once, when the peer disconnects or has read nothing for kStreamTimeout.
  void begin_stream(std::uint64_t number, const Response& response, std::function<void()> ended);
  /// Sends the next piece. Drops it and returns false if the peer has gone, or more than kStreamMax
  /// bytes are still unsent.
  bool stream(std::uint64_t number, std::string_view piece);
  void end_stream(std::uint64_t number);
  /// Marks the request as an operator's, so that its connection stays open and is not evicted. Does
  /// nothing if `tenant`, to which the token is confined, has no place left
  /// (auth::has_place_for()).
  void trust(std::uint64_t number, const std::string& tenant);
  /// While it screens the request: lets its body have up to `bytes`, if it declares its length.
  /// Each `holder` can have one such request at a time; further ones get 429.
  void admit_longer(std::uint64_t number, std::size_t bytes, const std::string& holder);
  /// Adds these lines to the response to the present request, even if the server itself refuses it.
  void set_headers(std::uint64_t number, std::string headers);
  const Counters& counters() const { return counters_; }
  std::size_t connections() const { return connections_.size(); }

 private:
  struct Connection;
  struct Trusted {
    std::string tenant;
  };

  static void on_accept(evutil_socket_t fd, short what, void* self) noexcept;
  void add(int fd, net::Peer peer);
  void begin(Connection& connection);
  void make_room();
  void read(Connection& connection);
  bool admits_body(const Connection& connection);
  void take_head(Connection& connection);
  void await_body(Connection& connection);
  void requested(Connection& connection);
  std::optional<Response> refusal_in_clear(const Connection& connection);
  void written(Connection& connection);
  void send(Connection& connection, const Response& response);
  static void send_head(const Connection& connection, const Response& response,
                        const std::string& length);
  void close(std::uint64_t number);

  event_base* const base_;
  const std::size_t connections_max_;
  const Screen screen_;
  const Asked asked_;
  const net::ListeningSocket socket_;
  event* accept_event_ = nullptr;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;  // the oldest first
  std::map<std::uint64_t, Trusted> trusted_;
  std::map<std::uint64_t, Trusted> large_;  // those whose present request has a large body
  Counters counters_;
};

}  // namespace skald::actors::http
