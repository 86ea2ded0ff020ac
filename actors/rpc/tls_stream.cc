#include "actors/rpc/tls_stream.h"

#include <openssl/err.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "config/base/assert.h"
#include "config/base/free_by.h"
#include "gossip/hello.h"

namespace skald::actors {
namespace {

kj::Exception tls_ended(const std::string& reason) {
  return {kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(reason.c_str())};
}

/// A KJ stream that adds TLS to a socket. OpenSSL works on two memory buffers, and this class moves
/// bytes between them and the socket. After the handshake, a read never writes to the socket: any
/// TLS records that it produces are sent with the next write. The input buffer holds about
/// kReadBytes, and the output buffer holds the records of one write.
class TlsStream final : public kj::AsyncIoStream {
 public:
  TlsStream(kj::Own<kj::AsyncIoStream> inner, SSL_CTX* context, TlsSide side)
      : inner_(kj::mv(inner)), ssl_(SSL_new(context)) {
    // Allocation fails only when out of memory.
    SKALD_ASSERT(ssl_ != nullptr && received_ != nullptr && to_send_ != nullptr);
    SSL_set_bio(ssl_.get(), received_, to_send_);
    if (side == TlsSide::accepting) {
      SSL_set_accept_state(ssl_.get());
    } else {
      SSL_set_connect_state(ssl_.get());
      SKALD_ASSERT(SSL_set1_host(ssl_.get(), gossip::kNodeDnsName) == 1);
    }
  }

  const SSL* ssl() const { return ssl_.get(); }

  kj::Promise<void> handshake() {
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_.get());
    if (result == 1) return send();
    if (SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ) {
      // Send the TLS alert first, so that the other node's operator learns the reason.
      kj::Exception reason = failure();
      return send().then([reason]() -> kj::Promise<void> { return kj::cp(reason); });
    }
    return send().then([this] { return receive(); }).then([this](bool more) -> kj::Promise<void> {
      if (!more) return tls_ended("the connection ended during the TLS handshake");
      return handshake();
    });
  }

  kj::Promise<std::size_t> tryRead(void* to, std::size_t min, std::size_t max) override {
    return read_on(static_cast<kj::byte*>(to), 0, min, max);
  }

  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    const kj::ArrayPtr<const kj::byte> piece(static_cast<const kj::byte*>(bytes), size);
    return write(kj::arrayPtr(&piece, 1));
  }

  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    ERR_clear_error();
    for (const auto& piece : pieces) {
      std::size_t written = 0;
      if (piece.size() == 0) continue;
      if (SSL_write_ex(ssl_.get(), piece.begin(), piece.size(), &written) != 1) return failure();
    }
    return send();
  }

  kj::Promise<void> whenWriteDisconnected() override { return inner_->whenWriteDisconnected(); }
  /// Sends no close_notify: RPC messages carry their length, so truncation is detected anyway.
  void shutdownWrite() override { inner_->shutdownWrite(); }

  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    inner_->getsockopt(level, option, value, length);
  }

 private:
  static constexpr std::size_t kReadBytes = 64 << 10;

  /// Continues a read that has already put `got` bytes into `to`. A result below `min` means that
  /// the stream has ended.
  kj::Promise<std::size_t> read_on(kj::byte* to, std::size_t got, std::size_t min,
                                   std::size_t max) {
    ERR_clear_error();
    while (got < max) {
      std::size_t n = 0;
      const int result = SSL_read_ex(ssl_.get(), to + got, max - got, &n);
      got += n;
      if (result == 1) continue;
      const int error = SSL_get_error(ssl_.get(), result);
      if (error == SSL_ERROR_ZERO_RETURN) return got;
      if (error != SSL_ERROR_WANT_READ) return failure();
      break;
    }
    if (got >= min) return got;
    return receive().then([this, to, got, min, max](bool more) -> kj::Promise<std::size_t> {
      if (!more) return got;
      return read_on(to, got, min, max);
    });
  }

  /// Reads from the socket into OpenSSL's buffer. Yields false if the other side has closed.
  kj::Promise<bool> receive() {
    return inner_->tryRead(in_.begin(), 1, in_.size()).then([this](std::size_t n) {
      return n > 0 && BIO_write(received_, in_.begin(), static_cast<int>(n)) > 0;
    });
  }

  kj::Promise<void> send() {
    kj::Array<kj::byte> records = kj::heapArray<kj::byte>(BIO_ctrl_pending(to_send_));
    if (records.size() == 0) return kj::READY_NOW;
    SKALD_ASSERT(BIO_read(to_send_, records.begin(), static_cast<int>(records.size())) > 0);
    kj::Promise<void> sent = inner_->write(records.begin(), records.size());
    return sent.attach(kj::mv(records));
  }

  kj::Exception failure() const {
    const char* const words = ERR_reason_error_string(ERR_peek_error());
    std::string reason = words == nullptr ? "TLS failed" : words;
    if (const long verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK) {
      reason.append(": ").append(X509_verify_cert_error_string(verified));
    }
    ERR_clear_error();
    return tls_ended(reason);
  }

  kj::Own<kj::AsyncIoStream> inner_;
  const std::unique_ptr<SSL, FreeBy<SSL_free>> ssl_;
  BIO* const received_ = BIO_new(BIO_s_mem());  // owned by ssl_
  BIO* const to_send_ = BIO_new(BIO_s_mem());   // owned by ssl_
  kj::Array<kj::byte> in_ = kj::heapArray<kj::byte>(kReadBytes);
};

}  // namespace

kj::Promise<Stream> with_tls(Stream plain, SSL_CTX* context, TlsSide side) {
  kj::Own<TlsStream> tls = kj::heap<TlsStream>(kj::mv(plain.bytes), context, side);
  kj::Promise<void> handshake = tls->handshake();
  return handshake.then([tls = kj::mv(tls), remote = std::move(plain.remote)]() mutable {
    const SSL* const ssl = tls->ssl();
    return Stream{kj::mv(tls), std::move(remote), ssl};
  });
}

}  // namespace skald::actors
