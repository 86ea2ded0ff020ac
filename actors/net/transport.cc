#include "actors/net/transport.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace skald::actors::net {

namespace {

Io::Status status_of_error() {
  return errno == EAGAIN || errno == EINTR ? Io::Status::waiting : Io::Status::failed;
}

void set_option(int fd, int level, int option, int value) {
  setsockopt(fd, level, option, &value, sizeof value);
}

}  // namespace

Transport::Transport(int fd, std::unique_ptr<Layer> layer) : layer_(std::move(layer)), fd_(fd) {}

Io Transport::read(char* at, std::size_t size) {
  if (layer_ != nullptr) return layer_->read(at, size);
  const ssize_t n = recv(fd_, at, size, MSG_DONTWAIT);
  if (n > 0) return {Io::Status::done, static_cast<std::size_t>(n)};
  return {n == 0 ? Io::Status::ended : status_of_error(), 0};
}

Io Transport::write(const iovec* pieces, std::size_t count) {
  if (layer_ != nullptr) return layer_->write(pieces, count);
  const int flags = MSG_DONTWAIT | MSG_NOSIGNAL | (segment_bytes_ != 0 ? MSG_EOR : 0);
  ssize_t n = 0;
  std::size_t total = 0;
  if (count == 1) {
    total = pieces->iov_len;
    n = send(fd_, pieces->iov_base, total, flags);
  } else {
    for (std::size_t i = 0; i < count; ++i) total += pieces[i].iov_len;
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(pieces);
    message.msg_iovlen = count;
    n = sendmsg(fd_, &message, flags);
  }
  if (n < 0) return {status_of_error(), 0};
  const auto sent = static_cast<std::size_t>(n);
  return {sent == total ? Io::Status::done : Io::Status::waiting, sent};
}

bool Transport::has_ended() const {
  pollfd one{fd_, POLLRDHUP, 0};
  int unread = 0;
  return poll(&one, 1, 0) == 1 && ioctl(fd_, FIONREAD, &unread) == 0 && unread == 0 && !has_input();
}

void Transport::acknowledge() { set_option(fd_, IPPROTO_TCP, TCP_QUICKACK, 1); }

void Transport::probe_when_idle() { set_option(fd_, SOL_SOCKET, SO_KEEPALIVE, 1); }

bool Transport::separate_segments() {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (layer_ == nullptr && getsockopt(fd_, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
      (info.tcpi_options & TCPI_OPT_WSCALE) == 0)
    segment_bytes_ = info.tcpi_snd_mss;
  return segment_bytes_ != 0;
}

void Transport::end_output() {
  say_goodbye();
  shutdown(fd_, SHUT_WR);
}

void Transport::close() {
  say_goodbye();
  layer_ = nullptr;
  ::close(std::exchange(fd_, -1));
}

}  // namespace skald::actors::net
