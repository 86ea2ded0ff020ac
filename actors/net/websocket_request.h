// The HTTP request that turns a connection into a WebSocket, and the answer to it (RFC 6455, 4.2).
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skald::actors::net {

/// The conditions of a listener for an HTTP request.
struct WebSocketRules {
  std::string path;            // empty: any
  std::string origins;         // those of browsers that are let in, separated by spaces; empty: any
  bool forwarded_for = false;  // its proxies set X-Forwarded-For
};

/// Longest request that is accepted, with the cookies that browsers add.
inline constexpr std::size_t kRequestMax = 16 * 1024;

struct WebSocketAnswer {
  enum class Status : std::uint8_t { incomplete, accepted, refused };
  Status status = Status::incomplete;
  std::size_t size = 0;       // of the request; frames follow
  std::string text;           // to be sent: 101 Switching Protocols, or an error
  std::string forwarded_for;  // the client's address as an HTTP proxy tells it; empty: not told
  const char* why = "";       // refused
  /// Refused, and it did not ask for a WebSocket at all, as the health check of a load balancer.
  bool plain_http = false;
  /// Accepted, with a header that HTTP proxies add: the socket's peer is not the client.
  bool relayed = false;
  /// Accepted, from a browser that runs a page of another machine, which `origins` does not list.
  /// The author of the page is the client then, wherever the browser is.
  bool foreign_page = false;
};

/// Reads the request at the start of `bytes`, which may hold more than that.
WebSocketAnswer answer_request(std::string_view bytes, const WebSocketRules& rules);

}  // namespace skald::actors::net
