#include "actors/rpc/socket.h"

#include <fcntl.h>
#include <kj/debug.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "config/base/assert.h"
#include "gossip/hello.h"

namespace skald::actors {
namespace {

constexpr std::size_t kRecordsBytes = 64 << 10;
/// A writer's string keeps its memory for the next write, up to this size.
constexpr std::size_t kReusedBytes = 32 << 10;

kj::Exception disconnected(const std::string& reason) {
  return {kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(reason.c_str())};
}

/// A KJ stream never gives up its descriptor, and only one observer can watch it.
kj::AutoCloseFd own_descriptor(const kj::AsyncIoStream& stream) {
  const int fd = fcntl(KJ_ASSERT_NONNULL(stream.getFd()), F_DUPFD_CLOEXEC, 0);
  if (fd < 0) kj::throwFatalException(disconnected(std::strerror(errno)));
  return kj::AutoCloseFd(fd);
}

std::string remote_address(int fd) {
  sockaddr_storage address = {};
  socklen_t length = sizeof address;
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (getpeername(fd, reinterpret_cast<sockaddr*>(&address), &length) != 0 ||
      getnameinfo(reinterpret_cast<const sockaddr*>(&address), length, host, sizeof host, port,
                  sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return "unknown";
  }
  return std::string(host) + ":" + port;
}

}  // namespace

Socket::Socket(kj::UnixEventPort& events, kj::Own<kj::AsyncIoStream> connected)
    : fd_(own_descriptor(*connected)),
      remote_(remote_address(fd_)),
      observer_(events, fd_, kj::UnixEventPort::FdObserver::OBSERVE_READ_WRITE) {}

bool Socket::is_retransmitting() const {
  tcp_info info = {};
  socklen_t length = sizeof info;
  getsockopt(fd_, IPPROTO_TCP, TCP_INFO, &info, &length);
  return info.tcpi_retransmits > 0 || info.tcpi_probes > 0;
}

// -- TLS. OpenSSL works on two memory buffers. The records that a read produces leave with the next
// write. No close_notify is sent: RPC messages carry their length, so a cut is detected anyway.

kj::Promise<void> Socket::secure(SSL_CTX* context, Side side) {
  ssl_.reset(SSL_new(context));
  BIO* const received = BIO_new(BIO_s_mem());
  BIO* const to_send = BIO_new(BIO_s_mem());
  SKALD_ASSERT(ssl_ != nullptr && received != nullptr && to_send != nullptr);  // or out of memory
  SSL_set_bio(ssl_.get(), received, to_send);
  records_ = kj::heapArray<kj::byte>(kRecordsBytes);
  if (side == Side::accepting) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    SKALD_ASSERT(SSL_set1_host(ssl_.get(), gossip::kNodeDnsName) == 1);
  }
  return handshake();
}

kj::Promise<void> Socket::handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  std::optional<kj::Exception> failure;
  if (result != 1 && SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ)
    failure.emplace(tls_failure());
  // After a failure this sends the alert, so that the other node's operator learns the reason.
  if (std::string nothing; !write(nothing)) send_rest();
  if (failure) return kj::mv(*failure);
  has_plaintext_ = result == 1;
  if (result == 1) return kj::READY_NOW;
  return readable()
      .then([this] { receive_records(); })
      .then([this] { return handshake(); },
            [](kj::Exception&&) -> kj::Promise<void> {
              return disconnected("the connection ended during the TLS handshake");
            });
}

kj::Exception Socket::tls_failure() const {
  const char* const words = ERR_reason_error_string(ERR_peek_error());
  std::string reason = words == nullptr ? "TLS failed" : words;
  if (const long verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK) {
    reason.append(": ").append(X509_verify_cert_error_string(verified));
  }
  ERR_clear_error();
  return disconnected(reason);
}

bool Socket::receive_records() {
  const int size = static_cast<int>(receive(records_));
  return size > 0 && BIO_write(SSL_get_rbio(ssl_.get()), records_.begin(), size) > 0;
}

/// Replaces `bytes` by all records that wait.
void Socket::encrypt(std::string& bytes) {
  ERR_clear_error();
  std::size_t written = 0;
  if (!bytes.empty() && SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written) != 1) {
    ERR_clear_error();
    shutdown(fd_, SHUT_RDWR);
  }
  BIO* const to_send = SSL_get_wbio(ssl_.get());
  bytes.resize(BIO_ctrl_pending(to_send));
  SKALD_ASSERT(bytes.empty() ||
               BIO_read(to_send, bytes.data(), static_cast<int>(bytes.size())) > 0);
}

// -- input

kj::Promise<void> Socket::readable() {
  if (has_plaintext_ || !arrival_) return kj::evalLater([] {});
  return *std::exchange(arrival_, std::nullopt);
}

std::size_t Socket::read(kj::ArrayPtr<kj::byte> to) {
  if (ssl_ == nullptr) return receive(to);
  const std::lock_guard lock(mutex_);
  ERR_clear_error();
  std::size_t got = 0;
  while (got < to.size()) {
    std::size_t more = 0;
    const int result = SSL_read_ex(ssl_.get(), to.begin() + got, to.size() - got, &more);
    got += more;
    if (result == 1) continue;
    if (SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ)
      kj::throwFatalException(tls_failure());
    if (got > 0 || !receive_records()) break;
  }
  has_plaintext_ = got == to.size();
  return got;
}

/// A short read has emptied the kernel's buffer, so no second call has to find that out. But the
/// observer is edge-triggered: it would not report an end that it has seen already.
std::size_t Socket::receive(kj::ArrayPtr<kj::byte> to) {
  if (arrival_) return 0;
  const ssize_t got = recv(fd_, to.begin(), to.size(), 0);
  if (got == 0) kj::throwFatalException(disconnected("the connection ended"));
  if (got < 0 && errno != EAGAIN) kj::throwFatalException(disconnected(std::strerror(errno)));
  if (got < 0 || (std::size_t(got) < to.size() && !observer_.atEndHint().orDefault(true)))
    arrival_ = observer_.whenBecomesReadable();
  return got < 0 ? 0 : got;
}

// -- output

bool Socket::write(std::string& bytes) {
  const std::lock_guard lock(mutex_);
  if (ssl_ != nullptr) encrypt(bytes);
  if (bytes.empty()) return rest_.empty();
  if (rest_.empty()) rest_begin_ = send(bytes, 0);
  if (!rest_.empty() || rest_begin_ < bytes.size()) rest_.push_back(std::move(bytes));
  bytes.clear();
  if (bytes.capacity() > kReusedBytes) bytes.shrink_to_fit();
  return rest_.empty();
}

/// Returns the position up to which `bytes` has left, or is given up.
std::size_t Socket::send(const std::string& bytes, std::size_t begin) {
  const ssize_t sent = ::send(fd_, bytes.data() + begin, bytes.size() - begin, MSG_NOSIGNAL);
  if (sent >= 0) return begin + sent;
  if (errno == EAGAIN) return begin;
  shutdown(fd_, SHUT_RDWR);
  return bytes.size();
}

void Socket::end_output() { shutdown(fd_, SHUT_WR); }

void Socket::send_rest() {
  if (std::exchange(is_draining_, true)) return;
  draining_ = drain().eagerlyEvaluate(nullptr);
}

kj::Promise<void> Socket::drain() {
  const std::lock_guard lock(mutex_);
  for (; !rest_.empty(); rest_.pop_front(), rest_begin_ = 0) {
    rest_begin_ = send(rest_.front(), rest_begin_);
    if (rest_begin_ < rest_.front().size())
      return observer_.whenBecomesWritable().then([this] { return drain(); });
  }
  is_draining_ = false;
  return kj::READY_NOW;
}

}  // namespace skald::actors
