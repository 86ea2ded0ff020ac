#include "actors/net/listening_socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "actors/net/peer.h"
#include "config/keys.h"
#include "config/listeners.h"

namespace skald::actors::net {

namespace {

Error failure(const std::string& where, const char* what) {
  return {"cannot " + std::string(what) + " " + where + ": " + std::strerror(errno)};
}

/// TCP keepalive probes an idle client after 5 minutes, and drops it after 5 more without an
/// answer. See Transport::probe_when_idle.
constexpr int kIdleS = 300;
constexpr int kProbeIntervalS = 60;
constexpr int kProbes = 5;
/// Beyond this, output waits in the session, where a PINGRESP can pass it, not in the kernel.
constexpr int kUnsentBytes = 16 << 10;

void set_int(int fd, int level, int option, int value) {
  setsockopt(fd, level, option, &value, sizeof value);
}

/// Sets TCP options on a listening socket. Accepted sockets inherit them, which saves system calls
/// at every connect.
void set_inherited_options(int fd) {
  set_int(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  set_int(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, kUnsentBytes);
  set_int(fd, IPPROTO_TCP, TCP_KEEPIDLE, kIdleS);
  set_int(fd, IPPROTO_TCP, TCP_KEEPINTVL, kProbeIntervalS);
  set_int(fd, IPPROTO_TCP, TCP_KEEPCNT, kProbes);
}

/// True if no process listens on this socket file, so that we may replace it. A killed process
/// leaves such a file behind.
bool is_abandoned(const sockaddr_un& address) {
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int connected = connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  const bool refused = connected != 0 && errno == ECONNREFUSED;
  close(fd);
  return refused;
}

mode_t mode_of(config::SocketAccess access) {
  return access == config::SocketAccess::group ? 0660 : 0666;
}

/// Listens on a unix socket. chmod() precedes listen(), so nobody can connect before the
/// permissions are set.
Result<ListeningSocket> listen_on_path(const std::string& path, int backlog,
                                       config::SocketAccess access) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  SKALD_ASSERT(path.size() < sizeof address.sun_path);
  std::memcpy(address.sun_path, path.data(), path.size());
  struct stat found{};
  if (stat(path.c_str(), &found) == 0 && S_ISSOCK(found.st_mode) && is_abandoned(address)) {
    unlink(path.c_str());
  }
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return failure(path, "make a socket for");
  if (bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      chmod(path.c_str(), mode_of(access)) != 0 || listen(fd, backlog) != 0) {
    const Error error = failure(path, "listen on");
    close(fd);
    return error;
  }
  return ListeningSocket{.fd = fd, .address = path, .port = 0, .listener = {}};
}

/// Listens on a numeric address. With `shares`, the port may be in use by sockets of this process
/// that have SO_REUSEPORT.
Result<ListeningSocket> listen_on(const std::string& address, std::uint16_t port,
                                  std::uint32_t backlog, bool shares) {
  const std::string where = address + ":" + std::to_string(port);
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    return Error{"not a numeric address to listen on: " + address};
  }
  const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) {
    freeaddrinfo(found);
    // `::` means all addresses, so fall back to IPv4 if the kernel has no IPv6.
    if (address == "::" && errno == EAFNOSUPPORT)
      return listen_on("0.0.0.0", port, backlog, shares);
    return failure(where, "make a socket for");
  }
  set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  set_int(fd, SOL_SOCKET, SO_REUSEPORT, shares);
  // Let `::` accept IPv4 connections too, whatever the system's default is.
  if (found->ai_family == AF_INET6) set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  set_inherited_options(fd);
  const int bound = bind(fd, found->ai_addr, found->ai_addrlen);
  freeaddrinfo(found);
  if (bound != 0 || listen(fd, static_cast<int>(backlog)) != 0) {
    const bool is_privileged = errno == EACCES;
    Error error = failure(where, "listen on");
    if (is_privileged) error.message += "; a port below 1024 needs CAP_NET_BIND_SERVICE or root";
    close(fd);
    return error;
  }
  set_int(fd, SOL_SOCKET, SO_REUSEPORT, 0);
  sockaddr_storage actual{};
  socklen_t size = sizeof actual;
  getsockname(fd, reinterpret_cast<sockaddr*>(&actual), &size);
  const Peer self = peer_of(actual);
  return ListeningSocket{.fd = fd, .address = self.address, .port = self.port, .listener = {}};
}

/// Listens on 127.0.0.1 and, if available, on ::1, with the same port.
Result<std::vector<ListeningSocket>> listen_on_localhost(std::uint16_t port, std::uint32_t backlog,
                                                         bool shares) {
  const auto probe = listen_on("::1", 0, 1, false);
  if (probe) close(probe->fd);
  // With port 0, retry: the port that the kernel picks on 127.0.0.1 may be taken on ::1.
  for (int left = port == 0 ? 20 : 1;; --left) {
    auto four = listen_on("127.0.0.1", port, backlog, shares);
    SKALD_RETURN_IF_ERROR(four);
    if (!probe) return std::vector{*four};
    auto six = listen_on("::1", four->port, backlog, shares);
    if (six) return std::vector{*four, *six};
    close(four->fd);
    if (left == 1) return six.error();
  }
}

Result<std::vector<ListeningSocket>> listen_for(const config::Listener& options, bool shares) {
  if (options.bind == config::kLocalhost)
    return listen_on_localhost(options.port, options.backlog, shares);
  const auto socket =
      config::is_socket_path(options.bind)
          ? listen_on_path(options.bind, static_cast<int>(options.backlog), options.socket_access)
          : listen_on(options.bind, options.port, options.backlog, shares);
  SKALD_RETURN_IF_ERROR(socket);
  return std::vector{*socket};
}

}  // namespace

std::string name_of(const ListeningSocket& socket) {
  if (config::is_socket_path(socket.address)) return socket.address;
  return socket.address + ":" + std::to_string(socket.port);
}

Result<std::vector<ListeningSocket>> open_listener(const std::shared_ptr<Listener>& listener,
                                                   const std::vector<ListeningSocket>& leaving) {
  // The old sockets must stay open, because the reload may yet fail. The port is shared only for
  // this moment, so that no other process can take a part of the clients.
  const std::uint16_t port = listener->options().port;
  const bool shares = port != 0 && std::ranges::contains(leaving, port, &ListeningSocket::port);
  for (const ListeningSocket& old : leaving) set_int(old.fd, SOL_SOCKET, SO_REUSEPORT, shares);
  auto open = listen_for(listener->options(), shares);
  for (const ListeningSocket& old : leaving) set_int(old.fd, SOL_SOCKET, SO_REUSEPORT, 0);
  if (!open) return open;
  for (ListeningSocket& socket : *open) socket.listener = listener;
  return open;
}

Status adjust(const ListeningSocket& socket, const config::Listener& wanted) {
  if ((wanted.socket_access != socket.listener->options().socket_access &&
       chmod(socket.address.c_str(), mode_of(wanted.socket_access)) != 0) ||
      listen(socket.fd, static_cast<int>(wanted.backlog)) != 0)
    return failure(name_of(socket), "change the socket");
  return {};
}

bool lacks_address(const Error& error) {
  return error.message.find(std::strerror(EADDRNOTAVAIL)) != std::string::npos ||
         error.message.contains("DNS lookup failed");  // in Cap'n Proto's words
}

void close_listening(const ListeningSocket& socket) {
  if (config::is_socket_path(socket.address)) unlink(socket.address.c_str());
  close(socket.fd);
}

}  // namespace skald::actors::net
