// The TLS layer between the socket and the session, based on OpenSSL.
//
// OpenSSL works on per-thread buffers, never on the socket. So each read() costs one recv(),
// however many TLS records arrive, and each write() costs one send(). A connection buffers only
// leftovers: input that the caller had no room for, and output that the socket did not take.
#pragma once

#include <openssl/ssl.h>

#include <string>
#include <string_view>

#include "actors/net/transport.h"
#include "config/options.h"

namespace skald::actors::net {

class TlsLayer final : public Layer {
 public:
  /// Acts as the server. `context` holds the listener's certificates; a later reload does not
  /// affect this connection. With `keys`, the client must prove that it has one of them.
  TlsLayer(Transport below, SSL_CTX* context, config::UserFrom user_from,
           std::shared_ptr<const config::SharedKeys> keys = nullptr);
  /// Acts as a client of `host`, with a context from load_trust() (client_tls.h). Begins the
  /// handshake; write() may be called once is_ready(). With `check_host`, the certificate must name
  /// `host`.
  TlsLayer(Transport below, SSL_CTX* context, const std::string& host, bool check_host);
  ~TlsLayer() override;
  TlsLayer(const TlsLayer&) = delete;
  TlsLayer& operator=(const TlsLayer&) = delete;

  /// True once the handshake is over.
  bool is_ready() const { return SSL_is_init_finished(ssl_) == 1; }

  Io read(char* at, std::size_t size) override;
  Io write(const iovec* pieces, std::size_t count) override;
  bool has_input() const override;
  bool has_output() const override { return !unsent_.empty(); }
  void say_goodbye() override;
  void introduce(Introduction& client) const override;
  const char* failure() const override { return *failure_ == '\0' ? below_.failure() : failure_; }

 private:
  void attach_bio();
  static BIO_METHOD* bio_method();
  static int take_received(BIO* bio, char* at, int size);
  static int give_records(BIO* bio, const char* bytes, int size);

  std::size_t decrypt(char* at, std::size_t size);
  std::size_t encrypt(const iovec* pieces, std::size_t count);
  bool encrypt_record(const char* bytes, std::size_t size);
  void fail();
  void set_failure(const char* reason);
  Io::Status send_records();

  Transport below_;
  SSL* ssl_;
  std::string_view input_;  // input not yet given to OpenSSL; valid only within read()
  std::string unread_;      // the rest of input_, if the caller had no more room
  std::string unsent_;      // records that the socket did not take
  // `done` while the connection is open. Once it is `ended` or `failed`, every read() returns it.
  Io::Status end_ = Io::Status::done;
  config::UserFrom user_from_ = config::UserFrom::connect;
  std::unique_ptr<config::KeyClaim> key_;  // null unless the listener has pre-shared keys
  const char* failure_ = "";
};

}  // namespace skald::actors::net
