#include "actors/broker/acceptor.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "actors/broker/spawn.h"
#include "actors/messages/lifecycle.h"
#include "actors/process/log.h"
#include "config/base/assert.h"

namespace skald::actors {

Handlers Acceptor::make_handlers() {
  return {[this](const OwnClient& client) { take_own(client); },
          [this](const Listen& wanted) {
            listen(wanted);
            return Listens{};
          },
          [this](Stop) {
            listen({});
            return Stopped{"acceptor"};
          }};
}

void Acceptor::listen(const Listen& wanted) {
  for (const Listening& to : std::exchange(listening_, {})) {
    event_free(to.accept_event);
    if (!std::ranges::contains(wanted.sockets, to.socket.fd, &net::ListeningSocket::fd))
      net::close_listening(to.socket);
  }
  if (resume_event_ != nullptr) event_free(std::exchange(resume_event_, nullptr));
  for (const net::ListeningSocket& socket : wanted.sockets) {
    event* const made =
        event_new(loop().base(), socket.fd, EV_READ | EV_PERSIST, &Acceptor::on_acceptable, this);
    SKALD_ASSERT(made != nullptr && (!wanted.accepts || event_add(made, nullptr) == 0));
    listening_.push_back({socket, made});
  }
}

void Acceptor::on_acceptable(evutil_socket_t fd, short, void* self) noexcept {
  auto* acceptor = static_cast<Acceptor*>(self);
  acceptor->enter();
  acceptor->accept_some(fd);
}

void Acceptor::accept_some(int fd) {
  std::vector<AcceptedSockets> by_loop(node_.loop_actors.size());
  for (int i = 0; i < kAcceptsPerWake; ++i) {
    if (!accept_one(fd, by_loop)) break;
  }
  hand_out(std::move(by_loop));
}

void Acceptor::hand_out(std::vector<AcceptedSockets> by_loop) {
  for (std::size_t to = 0; to < by_loop.size(); ++to) {
    if (!by_loop[to].sockets.empty()) send_to(node_.loop_actors[to], std::move(by_loop[to]));
  }
}

/// Accepts a client that the node itself runs, such as a bridge. These clients are few, so they are
/// accepted even at the connection limit.
void Acceptor::take_own(const OwnClient& client) {
  std::vector<AcceptedSockets> by_loop(node_.loop_actors.size());
  Accepted& accepted = place(client.fd, by_loop);
  accepted.from.address = "bridge";
  accepted.from.loopback = true;
  accepted.from.own = client.identity;
  accepted.from.queue = client.queue;
  accepted.listener = &for_own_;
  hand_out(std::move(by_loop));
}

/// Assigns the socket to the loop with the fewest connections.
Accepted& Acceptor::place(int fd, std::vector<AcceptedSockets>& by_loop) {
  const auto emptiest = std::min_element(node_.connections.begin(), node_.connections.end(),
                                         [](const auto& a, const auto& b) { return a < b; });
  emptiest->fetch_add(1, std::memory_order_relaxed);
  last_number_ = std::max(last_number_ + 1, node_.clock.now_ms() << 10);
  auto& sockets = by_loop[static_cast<std::size_t>(emptiest - node_.connections.begin())].sockets;
  Accepted& placed = sockets.emplace_back();
  placed.fd = fd;
  placed.from.number = last_number_;
  return placed;
}

/// Logs a connection that was refused because the node is full, or else because it is not from a
/// listed proxy. Logs at most once a minute, so that outsiders cannot flood the log.
void Acceptor::log_refusal(const net::Peer& peer, std::uint16_t port, bool is_full) {
  const std::uint64_t now_us = Clock::monotonic_us();
  if (now_us < next_refusal_line_us_) return;
  next_refusal_line_us_ = now_us + 60'000'000;
  log_warning("{} may not connect to port {}: {}", peer.address, port,
              is_full ? "the node has as many connections as its limit of open files allows; raise "
                        "that limit (ulimit -n)"
                      : "the listener accepts only proxies, and this address is not in proxy_from");
}

bool Acceptor::accept_one(int fd, std::vector<AcceptedSockets>& by_loop) {
  sockaddr_storage from{};
  socklen_t size = sizeof from;
  const int accepted =
      accept4(fd, reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (accepted < 0) {
    const bool exhausted =
        errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
    if (exhausted) pause_accepting();
    return false;
  }
  std::uint64_t total = 0;
  for (const auto& count : node_.connections) total += count.load(std::memory_order_relaxed);
  const auto local = std::find_if(listening_.begin(), listening_.end(),
                                  [fd](const Listening& to) { return to.socket.fd == fd; });
  const net::Listener& listener = *local->socket.listener;
  const net::Peer peer = net::peer_of(from);
  const bool from_proxy = listener.is_proxy(peer);
  if (total >= node_.connections_max || (listener.options().proxy && !from_proxy)) {
    node_.connections_refused.fetch_add(1, std::memory_order_relaxed);
    log_refusal(peer, local->socket.port, total >= node_.connections_max);
    close(accepted);
    return true;
  }
  Accepted& placed = place(accepted, by_loop);
  placed.from.address = peer.address;
  placed.from.port = peer.port;
  placed.from.local_port = local->socket.port;
  placed.from.loopback = peer.loopback;
  placed.from.set_listener(listener.options());
  placed.from_proxy = from_proxy;
  placed.listener = &listener;
  return true;
}

/// Stops accepting for a second when file descriptors or memory have run out. Otherwise the
/// level-triggered listener would fire in a busy loop.
void Acceptor::pause_accepting() {
  log_warning("cannot accept connections: {}; trying again in 1 s", std::strerror(errno));
  for (Listening& to : listening_) event_del(to.accept_event);
  const auto resume = [](evutil_socket_t, short, void* self) {
    for (Listening& to : static_cast<Acceptor*>(self)->listening_) {
      event_add(to.accept_event, nullptr);
    }
  };
  if (resume_event_ == nullptr) resume_event_ = evtimer_new(loop().base(), resume, this);
  const timeval delay{1, 0};
  evtimer_add(resume_event_, &delay);
}

caf::actor spawn_acceptor(Loop& loop, NodeState& node) {
  return spawn_pinned<Acceptor>(loop, node);
}

}  // namespace skald::actors
