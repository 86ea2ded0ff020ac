#include "actors/net/peer.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <cstring>

#include "config/endpoint.h"

namespace skald::actors::net {

Peer peer_of(const sockaddr_storage& from) {
  if (from.ss_family == AF_INET) {
    const auto& four = reinterpret_cast<const sockaddr_in&>(from);
    return peer_of_ipv4(&four.sin_addr, ntohs(four.sin_port));
  }
  if (from.ss_family == AF_INET6) {
    const auto& six = reinterpret_cast<const sockaddr_in6&>(from);
    return peer_of_ipv6(&six.sin6_addr, ntohs(six.sin6_port));
  }
  return {"unix", 0, true};
}

Peer peer_of_ipv4(const void* address, std::uint16_t port) {
  char text[INET_ADDRSTRLEN] = "?";
  inet_ntop(AF_INET, address, text, sizeof text);
  return {text, port, *static_cast<const unsigned char*>(address) == 127};
}

Peer peer_of_ipv6(const void* address, std::uint16_t port) {
  char text[INET6_ADDRSTRLEN] = "?";
  inet_ntop(AF_INET6, address, text, sizeof text);
  config::Address six;
  std::memcpy(six.bits.data(), address, six.bits.size());
  return {text, port, six.is_loopback()};
}

std::optional<Peer> peer_of_text(std::string_view text) {
  const auto endpoint = config::parse_endpoint(text, 0, config::ZeroPort::allowed);
  const auto address = endpoint ? config::parse_address(endpoint->host) : std::nullopt;
  if (!address) return std::nullopt;
  return address->is_dotted ? peer_of_ipv4(address->ipv4(), endpoint->port)
                            : peer_of_ipv6(address->bits.data(), endpoint->port);
}

Peer client_behind(const Peer& proxy, const std::optional<Peer>& told) {
  Peer client = told.value_or(proxy);
  client.loopback = told && told->loopback && proxy.loopback;
  return client;
}

}  // namespace skald::actors::net
