// The network address of a client.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/key_claim.h"

struct ssl_st;  // OpenSSL's SSL

namespace skald::actors::net {

struct Peer {
  std::string address;  // numeric; "unix" for a unix socket
  std::uint16_t port = 0;
  // True if the peer counts as local. It is set for a loopback address or a Unix socket. It is
  // cleared for a client behind a proxy, unless both are known to be local (client_behind()), and
  // for a WebSocket opened by a web page from another machine.
  bool loopback = false;

  bool operator==(const Peer&) const = default;
};

Peer peer_of(const sockaddr_storage& from);
/// Make a Peer from the bytes of an address in network order.
Peer peer_of_ipv4(const void* address, std::uint16_t port);
Peer peer_of_ipv6(const void* address, std::uint16_t port);
/// Parses a value of X-Forwarded-For: `address`, `address:port` or `[address]:port`.
std::optional<Peer> peer_of_text(std::string_view text);

/// Returns the address of the client behind a trusted `proxy`. `told` is the address that the proxy
/// reported, if any. The client counts as local only if both addresses are loopback: when a remote
/// proxy reports 127.0.0.1, the client is on the proxy's machine, not on ours.
Peer client_behind(const Peer& proxy, const std::optional<Peer>& told);

/// Information about a client that is known before its CONNECT. Each transport layer (PROXY, TLS,
/// WebSocket) adds its part.
struct Introduction {
  Peer peer;
  bool from_proxy = false;  // the socket's peer is a trusted proxy
  /// The user name from the client's certificate or key. If nullopt, the name in CONNECT is used.
  /// An empty string means that the certificate lacks a name, and the client is refused.
  std::optional<std::string> user;
  const ssl_st* tls = nullptr;  // the TLS state, owned by the connection; null without TLS
  const config::KeyClaim* key = nullptr;  // likewise; null on a listener without pre-shared keys
};

}  // namespace skald::actors::net
