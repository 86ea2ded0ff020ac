#include "actors/client/client_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/messages/sockets.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

constexpr std::size_t kReadSize = 64 * 1024;

}  // namespace

ClientStream::ClientStream(event_base* base, std::function<void()> on_event)
    : base_(base), on_event_(std::move(on_event)) {}

// -- connecting

void ClientStream::connect(const config::BridgeOptions& options, const std::string& address) {
  SKALD_ASSERT(state_ == State::closed);
  state_ = State::connecting;
  options_ = options;
  if (options.tls) {
    // Read the files on every connect, because certificates get renewed.
    auto trust = net::load_trust({.ca_file = options.ca_file,
                                  .ca_dir = options.ca_dir,
                                  .certificate_file = options.certificate_file,
                                  .key_file = options.key_file,
                                  .psk_identity = options.psk_identity,
                                  .psk = options.psk});
    if (!trust) return fail(trust.error().message);
    trust_ = std::move(*trust);
  }
  const auto to = config::parse_bridge_address(address, options.tls);
  SKALD_ASSERT(to.has_value());  // validated when the configuration was loaded
  to_ = *to;
  lookup_.start(to_.endpoint);
}

void ClientStream::connect(const caf::actor& acceptor, auth::IdentityRef identity) {
  SKALD_ASSERT(state_ == State::closed);
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
    return fail(std::strerror(errno));
  }
  send_to(acceptor, OwnClient{ends[1], std::move(identity)});
  transport_ = std::make_unique<net::Transport>(ends[0]);
  state_ = State::open;
}

void ClientStream::poll() {
  if (state_ != State::connecting || !lookup_.running()) return;
  std::optional<Lookup::Answer> answer = lookup_.take();
  if (!answer) return;
  if (!*answer) return fail(answer->error().message);
  addresses_ = std::move(**answer);
  std::reverse(addresses_.begin(), addresses_.end());
  why_ = "no address";
  try_next();
}

void ClientStream::try_next() {
  while (!addresses_.empty()) {
    const SocketAddress to = addresses_.back();
    addresses_.pop_back();
    fd_ = socket(to.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd_ >= 0) {
      const auto* address = reinterpret_cast<const sockaddr*>(&to.address);
      if (::connect(fd_, address, to.size) == 0) return on_connected();
      if (errno == EINPROGRESS) return await(EV_WRITE);
    }
    why_ = std::strerror(errno);
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }
  fail(why_);
}

void ClientStream::on_connected() {
  const int yes = 1;
  setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  const int fd = std::exchange(fd_, -1);
  transport_ = std::make_unique<net::Transport>(fd);
  if (options_.tls) {
    auto layer = std::make_unique<net::TlsLayer>(std::move(*transport_), trust_.get(),
                                                 to_.endpoint.host, options_.check_host);
    tls_ = layer.get();
    *transport_ = net::Transport(fd, std::move(layer));
  }
  go_on_connecting();
}

/// Advances the handshakes by reading. The read should yield no data, because a broker sends
/// nothing before our CONNECT.
void ClientStream::shake_hands() {
  char early = 0;
  const net::Io io = transport_->read(&early, 1);
  if (io.size > 0) return fail("sends data before CONNECT, so it is not an MQTT broker");
  if (io.is_over()) {
    const std::string reason = transport_->failure();
    if (websocket_ != nullptr)
      return fail(reason.empty() ? "ends the WebSocket handshake" : reason);
    return fail((reason.empty() ? "ends the TLS handshake" : "TLS: " + reason) +
                (options_.psk.empty() ? "" : "; check psk_identity and psk"));
  }
  if (transport_->has_output()) transport_->write(nullptr, 0);
  go_on_connecting();
}

void ClientStream::go_on_connecting() {
  const bool is_secured = tls_ == nullptr || tls_->is_ready();
  if (is_secured && !to_.path.empty() && websocket_ == nullptr) {
    const int fd = transport_->fd();
    auto layer = std::make_unique<net::WebSocketClient>(std::move(*transport_),
                                                        config::to_string(to_.endpoint), to_.path);
    websocket_ = layer.get();
    *transport_ = net::Transport(fd, std::move(layer));
  }
  if (is_secured && (websocket_ == nullptr || websocket_->is_ready())) {
    state_ = State::open;
  } else {
    await(transport_->has_output() ? EV_READ | EV_WRITE : EV_READ);
  }
}

void ClientStream::fail(std::string why) {
  close();
  state_ = State::failed;
  why_ = std::move(why);
}

void ClientStream::abort() {
  const linger at_once{1, 0};
  if (std::exchange(state_, State::failed) == State::open)
    setsockopt(transport_->fd(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  close();
}

void ClientStream::close() {
  if (state_ == State::open) {
    flush();
    if (transport_) transport_->say_goodbye();
  }
  if (event_ != nullptr) event_free(std::exchange(event_, nullptr));
  awaited_ = 0;
  lookup_.abandon();
  addresses_.clear();
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  if (transport_) transport_->close();
  transport_.reset();
  tls_ = nullptr;
  websocket_ = nullptr;
  sending_.clear();
  taken_ = sent_ = 0;
  state_ = State::closed;
  why_.clear();
}

// -- events

void ClientStream::await(short what) {
  const int fd = transport_ ? transport_->fd() : fd_;
  if (event_ != nullptr && awaited_ == what && event_get_fd(event_) == fd) return;
  if (event_ != nullptr) event_free(std::exchange(event_, nullptr));
  awaited_ = what;
  if (what == 0) return;
  event_ =
      event_new(base_, fd, static_cast<short>(what | EV_PERSIST), &ClientStream::on_socket, this);
  SKALD_ASSERT(event_ != nullptr && event_add(event_, nullptr) == 0);
}

void ClientStream::on_socket(evutil_socket_t, short, void* self) noexcept {
  auto* stream = static_cast<ClientStream*>(self);
  if (stream->state_ == State::connecting && stream->transport_) {
    stream->shake_hands();
  } else if (stream->state_ == State::connecting) {
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(stream->fd_, SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0) {
      stream->on_connected();
    } else {
      stream->why_ = std::strerror(error);
      event_free(std::exchange(stream->event_, nullptr));
      ::close(std::exchange(stream->fd_, -1));
      stream->try_next();
    }
  } else if (stream->state_ == State::open) {
    stream->flush();
  }
  stream->on_event_();
}

void ClientStream::watch(bool reading) {
  if (state_ != State::open) return;
  const bool writing = unsent() > 0 || transport_->has_output();
  await(static_cast<short>((reading ? EV_READ : 0) | (writing ? EV_WRITE : 0)));
}

// -- reading and writing

void ClientStream::read(std::string& in) {
  if (state_ != State::open) return;
  net::Io io;
  do {
    const std::size_t before = in.size();
    in.resize(before + kReadSize);
    io = transport_->read(in.data() + before, kReadSize);
    in.resize(before + io.size);
  } while (!io.is_over() && transport_->has_input());  // buffered input raises no event
  if (!io.is_over()) return;
  const char* reason = transport_->failure();
  fail(*reason != '\0'                       ? reason
       : io.status == net::Io::Status::ended ? "has closed the connection"
                                             : "the connection is broken");
}

void ClientStream::write(std::string& out) {
  if (state_ != State::open || unsent() > 0) return;
  sending_.clear();
  sent_ = 0;
  sending_.swap(out);
  taken_ += sending_.size();
  flush();
}

std::uint64_t ClientStream::acknowledged() const {
  int in_kernel = 0;
  if (state_ != State::open || ioctl(transport_->fd(), TIOCOUTQ, &in_kernel) != 0) return 0;
  return taken_ - std::min<std::uint64_t>(taken_, unsent() + static_cast<std::size_t>(in_kernel));
}

void ClientStream::flush() {
  while (unsent() > 0 || transport_->has_output()) {
    const iovec piece{sending_.data() + sent_, unsent()};
    const net::Io io = transport_->write(&piece, unsent() > 0 ? 1 : 0);
    sent_ += io.size;
    if (io.status != net::Io::Status::done) break;  // a broken connection is noticed by read()
  }
}

}  // namespace skald::actors
