#include "actors/net/admin_socket.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "config/base/assert.h"
#include "config/base/coding.h"

namespace skald::admin {

namespace {

constexpr int kBacklog = 16;
constexpr std::size_t kLengthBytes = 4;

}  // namespace

Result<sockaddr_un> address_in(const std::string& data_dir) {
  const std::string path = data_dir + "/ctl";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    return Error{path + ": too long for a Unix socket, which takes " +
                 std::to_string(sizeof address.sun_path - 1) + " bytes"};
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  return address;
}

std::string framed(const std::string& bytes) {
  std::string frame;
  put_be32(frame, static_cast<std::uint32_t>(bytes.size()));
  return frame + bytes;
}

Result<int> Socket::listen_in(const std::string& data_dir) {
  const Result<sockaddr_un> address = address_in(data_dir);
  SKALD_RETURN_IF_ERROR(address);
  unlink(address->sun_path);  // an earlier process may have left the file
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  // It is safe to call chmod() after bind(), because nobody can connect before listen().
  const bool listens =
      fd >= 0 && bind(fd, reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0 &&
      chmod(address->sun_path, 0600) == 0 && listen(fd, kBacklog) == 0;
  if (listens) return fd;
  const Error error{std::string(address->sun_path) + ": " + std::strerror(errno)};
  if (fd >= 0) ::close(fd);
  return error;
}

struct Socket::Connection {
  Socket* owner = nullptr;
  std::uint64_t number = 0;
  bufferevent* events = nullptr;
  event* deadline = nullptr;
  bool asked = false;
  bool answered = false;

  static void on_read(bufferevent*, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->read(*connection);
  }
  static void on_written(bufferevent*, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    if (connection->answered) connection->owner->close(connection->number);
  }
  static void on_end(bufferevent*, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->close(connection->number);
  }
  static void on_deadline(evutil_socket_t, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    ++connection->owner->counters_.displaced;
    connection->owner->close(connection->number);
  }
};

Socket::Socket(event_base* base, int fd, SocketCounters& counters, Asked asked)
    : base_(base),
      fd_(fd),
      counters_(counters),
      asked_(std::move(asked)),
      accept_event_(event_new(base, fd, EV_READ | EV_PERSIST, &Socket::on_accept, this)) {
  SKALD_ASSERT(accept_event_ != nullptr);
  tick();
}

Socket::~Socket() {
  while (!connections_.empty()) close(connections_.begin()->first);
  event_free(accept_event_);
  // Remove the socket file, which may confuse programs that copy the directory.
  sockaddr_un address{};
  socklen_t size = sizeof address;
  const bool has_path = getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
                        address.sun_path[0] != '\0';
  if (has_path) unlink(address.sun_path);
  ::close(fd_);
}

void Socket::tick() { event_add(accept_event_, nullptr); }

/// Accepts one connection per call, so that a flood leaves time for other work.
void Socket::on_accept(evutil_socket_t listener, short, void* self) noexcept {
  auto& socket = *static_cast<Socket*>(self);
  const int fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd >= 0) {
    socket.add(fd);
  } else if (errno != EAGAIN && errno != ECONNABORTED && errno != EINTR) {
    event_del(socket.accept_event_);  // out of descriptors or memory: pause until the next tick
  }
}

void Socket::add(int fd) {
  if (connections_.size() == kConnectionsMax) {
    ++counters_.displaced;
    close(connections_.begin()->first);
  }
  Connection& connection = connections_[++last_];
  connection.owner = this;
  connection.number = last_;
  connection.events = bufferevent_socket_new(base_, fd, BEV_OPT_CLOSE_ON_FREE);
  connection.deadline = evtimer_new(base_, &Connection::on_deadline, &connection);
  SKALD_ASSERT(connection.events != nullptr && connection.deadline != nullptr);
  evtimer_add(connection.deadline, &kTimeout);
  bufferevent_setcb(connection.events, &Connection::on_read, &Connection::on_written,
                    &Connection::on_end, &connection);
  bufferevent_setwatermark(connection.events, EV_READ, 0, kLengthBytes + kQuestionMax);
  bufferevent_enable(connection.events, EV_READ);
}

void Socket::read(Connection& connection) {
  evbuffer* input = bufferevent_get_input(connection.events);
  if (connection.asked) return close(connection.number);  // no input may follow the question
  std::string bytes(kLengthBytes, '\0');
  if (evbuffer_copyout(input, bytes.data(), bytes.size()) < std::ssize(bytes)) return;
  const std::size_t length = Reader(bytes).be32(), has = evbuffer_get_length(input) - kLengthBytes;
  if (length > kQuestionMax || has > length) return close(connection.number);
  if (has < length) return;
  evbuffer_drain(input, kLengthBytes);
  bytes.resize(length);
  evbuffer_remove(input, bytes.data(), length);
  connection.asked = true;
  ++counters_.questions;
  asked_(connection.number, bytes);
}

void Socket::answer(std::uint64_t requester, const std::string& bytes) {
  const auto found = connections_.find(requester);
  if (found == connections_.end()) return;
  found->second.answered = true;
  const std::string frame = framed(bytes);
  bufferevent_write(found->second.events, frame.data(), frame.size());
}

int Socket::hand_over(std::uint64_t requester, const std::string& bytes) {
  const auto found = connections_.find(requester);
  if (found == connections_.end()) return -1;
  const int fd = fcntl(bufferevent_getfd(found->second.events), F_DUPFD_CLOEXEC, 0);
  close(requester);
  // A single send() is enough. This is the first output on the connection, so the socket's buffer
  // has room.
  const std::string frame = framed(bytes);
  if (fd < 0 ||
      send(fd, frame.data(), frame.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(frame.size())) {
    return fd;
  }
  ::close(fd);
  return -1;
}

void Socket::close(std::uint64_t requester) {
  const auto found = connections_.find(requester);
  event_free(found->second.deadline);
  bufferevent_free(found->second.events);
  connections_.erase(found);
}

}  // namespace skald::admin
