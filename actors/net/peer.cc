#include "actors/net/peer.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <charconv>
#include <cstring>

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
  in6_addr six;
  std::memcpy(&six, address, sizeof six);
  const bool loopback =
      IN6_IS_ADDR_V4MAPPED(&six) ? six.s6_addr[12] == 127 : IN6_IS_ADDR_LOOPBACK(&six);
  return {text, port, loopback};
}

std::optional<Peer> peer_of_text(std::string_view text) {
  const bool bracketed = text.starts_with('[');
  const bool one_colon =
      text.find(':') != std::string_view::npos && text.find(':') == text.rfind(':');
  const std::size_t end = bracketed ? text.find(']') : one_colon ? text.find(':') : text.size();
  if (end == std::string_view::npos) return std::nullopt;
  const std::string address(text.substr(bracketed ? 1 : 0, end - (bracketed ? 1 : 0)));
  std::string_view rest = text.substr(std::min(end + (bracketed ? 1 : 0), text.size()));
  std::uint16_t port = 0;
  if (!rest.empty()) {
    rest.remove_prefix(1);
    const auto [last, error] = std::from_chars(rest.data(), rest.data() + rest.size(), port);
    if (error != std::errc() || last != rest.data() + rest.size()) return std::nullopt;
  }
  in_addr four{};
  if (inet_pton(AF_INET, address.c_str(), &four) == 1) return peer_of_ipv4(&four, port);
  in6_addr six{};
  if (inet_pton(AF_INET6, address.c_str(), &six) == 1) return peer_of_ipv6(&six, port);
  return std::nullopt;
}

Peer client_behind(const Peer& proxy, const std::optional<Peer>& told) {
  Peer client = told.value_or(proxy);
  client.loopback = told && told->loopback && proxy.loopback;
  return client;
}

}  // namespace skald::actors::net
