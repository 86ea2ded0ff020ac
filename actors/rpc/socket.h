// One TCP connection to another node, with or without TLS.
//
// The RPC thread owns it and reads from it. Any thread may write, which KJ's streams do not allow.
// A write never blocks: what the kernel does not take waits here, and the writers must bound that.
//
// With TLS, both sides present a certificate signed by the cluster's authority
// (actors/net/node_certificates.h). All certificates share one DNS name, which the dialling side
// checks. KJ's own TLS takes no revocation lists, and hides the peer's certificate.
//
// The end of the connection and all errors are exceptions of the type DISCONNECTED.
#pragma once

#include <kj/async-io.h>
#include <kj/async-unix.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "config/base/free_by.h"

namespace skald::actors {

class Socket {
 public:
  enum class Side : std::uint8_t { accepting, dialling };

  /// Takes over the connection of `connected`.
  Socket(kj::UnixEventPort& events, kj::Own<kj::AsyncIoStream> connected);

  /// Performs the TLS handshake. The socket keeps the certificates that `context` has now.
  kj::Promise<void> secure(SSL_CTX* context, Side side);

  /// Fulfilled when read() is worth calling again, and never in the present turn of the event loop.
  kj::Promise<void> readable();
  /// Returns the number of bytes that it has put into `to`, which may be 0.
  std::size_t read(kj::ArrayPtr<kj::byte> to);

  /// Sends `bytes`, and leaves the string empty. Returns false if a rest waits for send_rest(). A
  /// failure ends the connection, and so reaches the reader. Thread-safe.
  bool write(std::string& bytes);
  /// Goes on sending until no rest waits.
  void send_rest();
  /// Tells the other node that nothing more comes. A rest is given up.
  void end_output();

  /// True while TCP repeats what the other machine has not acknowledged.
  bool is_retransmitting() const;
  /// An address such as "10.0.0.7:41852", or "unknown".
  const std::string& remote() const { return remote_; }
  /// Returns null without TLS.
  const SSL* tls() const { return ssl_.get(); }

 private:
  std::size_t receive(kj::ArrayPtr<kj::byte> to);
  bool receive_records();
  kj::Promise<void> handshake();
  kj::Exception tls_failure() const;
  void encrypt(std::string& bytes);
  std::size_t send(const std::string& bytes, std::size_t begin);
  kj::Promise<void> drain();

  const kj::AutoCloseFd fd_;
  const std::string remote_;
  kj::UnixEventPort::FdObserver observer_;
  std::optional<kj::Promise<void>> arrival_;  // set when the kernel has had no more input
  bool has_plaintext_ = false;                // OpenSSL may hold more than the last read() took
  kj::Array<kj::byte> records_;               // the buffer of receive_records()

  std::mutex mutex_;  // guards the next three members
  std::unique_ptr<SSL, FreeBy<SSL_free>> ssl_;
  std::deque<std::string> rest_;
  std::size_t rest_begin_ = 0;  // the bytes of its first string that have left

  bool is_draining_ = false;
  kj::Promise<void> draining_ = kj::READY_NOW;  // declared last: uses the other members
};

}  // namespace skald::actors
