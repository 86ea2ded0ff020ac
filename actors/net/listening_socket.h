// Listening sockets for IP addresses, localhost and Unix socket paths.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/net/listener.h"
#include "config/base/result.h"

namespace skald::actors::net {

struct ListeningSocket {
  int fd = -1;
  std::string address;     // numeric, or the path of a unix socket
  std::uint16_t port = 0;  // the bound port, even if 0 was requested
  std::shared_ptr<const Listener> listener;
};

/// Returns a name such as "127.0.0.1:1883", or the path of a Unix socket.
std::string name_of(const ListeningSocket& socket);

/// Opens the sockets of a `[[listener]]`. config::kLocalhost gets one for IPv4 and, if available,
/// one for IPv6. The open sockets in `leaving` are no obstacle, even if their addresses overlap.
/// The error names the address.
Result<std::vector<ListeningSocket>> open_listener(
    const std::shared_ptr<Listener>& listener, const std::vector<ListeningSocket>& leaving = {});
/// Gives the socket the backlog and the permissions of `wanted`.
Status adjust(const ListeningSocket& socket, const config::Listener& wanted);
/// True if listening has failed because the machine does not have that address, or a name has none.
/// DHCP or DNS may still bring it.
bool lacks_address(const Error& error);
/// Closes the socket, and removes the file of a unix socket.
void close_listening(const ListeningSocket& socket);

}  // namespace skald::actors::net
