#include "actors/sink/node_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

namespace skald::actors {

NodeSocket::~NodeSocket() { close(fd_); }

void NodeSocket::write(std::string& out) const {
  if (!out.empty())
    out.erase(0, std::max<ssize_t>(0, send(fd_, out.data(), out.size(), MSG_NOSIGNAL)));
}

bool NodeSocket::wait(bool reads, bool writes, int timeout_ms) const {
  pollfd socket{fd_, static_cast<short>(POLLRDHUP | (reads ? POLLIN : 0) | (writes ? POLLOUT : 0)),
                0};
  poll(&socket, 1, timeout_ms);
  return (socket.revents & (POLLRDHUP | POLLHUP | POLLERR)) == 0;
}

bool NodeSocket::read() {
  char buffer[64 << 10];
  const ssize_t size = recv(fd_, buffer, sizeof buffer, 0);
  if (size > 0) in.append(buffer, size);
  return size > 0;
}

void NodeSocket::hang_up(std::string& out) const {
  constexpr int kHangUpMs = 100;
  write(out);
  wait(false, false, kHangUpMs);
}

}  // namespace skald::actors
