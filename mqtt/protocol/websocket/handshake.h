// The HTTP request that turns a connection into a WebSocket, and the answer to it (RFC 6455, 4.2).
//
// Pure functions, without I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skald::websocket {

/// A listener's requirements on the HTTP request.
struct Rules {
  std::string path;            // the required URL path; empty: any
  std::string origins;         // allowed browser origins, separated by spaces; empty: any
  bool forwarded_for = false;  // the listener's proxies set X-Forwarded-For
};

/// Maximum size of a request in bytes. It leaves room for the cookies that browsers add.
inline constexpr std::size_t kRequestMax = 16 * 1024;

struct Answer {
  enum class Status : std::uint8_t { incomplete, accepted, refused };
  Status status = Status::incomplete;
  std::size_t size = 0;       // length of the request; frames follow it
  std::string text;           // the response: 101 Switching Protocols, or an error
  std::string forwarded_for;  // the client's address from X-Forwarded-For, if any
  const char* why = "";       // the reason, if refused
  /// True if the request was refused and did not ask for a WebSocket at all, like a load balancer's
  /// health check.
  bool plain_http = false;
  /// The accepted request has a header that HTTP proxies add, so the socket's peer is not the
  /// client.
  bool relayed = false;
  /// True if the connection was opened by a web page from another machine, and `origins` does not
  /// list that page. Such a client is not really local, even if the browser runs on this machine.
  bool foreign_page = false;
};

/// Parses the HTTP request at the start of `bytes`, and builds the response. Other data may follow
/// the request.
Answer answer_request(std::string_view bytes, const Rules& rules);

/// A client's request (RFC 6455, 4.1). `key` is 16 random bytes in Base64.
std::string client_request(std::string_view host, std::string_view path, std::string_view key);
/// Why the response to that request opens no WebSocket for MQTT; empty if it does. `head` is the
/// response up to its empty line.
std::string fault_of_response(std::string_view head, const std::string& key);

}  // namespace skald::websocket
