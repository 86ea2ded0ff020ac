// Where a client comes from.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

struct ssl_st;  // OpenSSL's SSL

namespace skald::actors::net {

struct Peer {
  std::string address;  // numeric; "unix" for a unix socket
  std::uint16_t port = 0;
  bool loopback = false;  // or on this machine in another way

  bool operator==(const Peer&) const = default;
};

Peer peer_of(const sockaddr_storage& from);
/// From the bytes of an address in network order.
Peer peer_of_ipv4(const void* address, std::uint16_t port);
Peer peer_of_ipv6(const void* address, std::uint16_t port);
/// From what X-Forwarded-For holds: an address, or `address:port` and `[address]:port`.
std::optional<Peer> peer_of_text(std::string_view text);

/// The client of a trusted `proxy`, which has `told` its address, or none. The client is on this
/// machine only if both are: a proxy on another machine means its own loopback.
Peer client_behind(const Peer& proxy, const std::optional<Peer>& told);

/// The facts about a client that its connection knows before CONNECT. Each layer adds what it has
/// learnt.
struct Introduction {
  Peer peer;
  bool from_proxy = false;  // the socket's peer may tell its client's address
  /// That the client's certificate names; absent: CONNECT says. Empty: the certificate names none,
  /// so nobody is let in with it.
  std::optional<std::string> user;
  const ssl_st* tls = nullptr;  // lives as long as the connection; null: it has no TLS
};

}  // namespace skald::actors::net
