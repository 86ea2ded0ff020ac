#include "actors/net/tls_layer.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "actors/net/certificates.h"
#include "actors/net/encoded.h"
#include "actors/net/psk.h"
#include "config/base/assert.h"
#include "config/endpoint.h"

namespace skald::actors::net {

namespace {

/// The maximum number of bytes that one write() encrypts. This saves memory: the rest of a large
/// payload stays in the plain-text buffer that all receivers share, instead of being copied for
/// each connection.
constexpr std::size_t kEncryptedAtOnce = 64 * 1024;

/// Scratch buffers that all connections of a loop share. They keep no data between calls.
struct Workspace {
  char received[64 * 1024];
  char
      // Joins small pieces into one TLS record, because each record adds at least 22 bytes.
      record[SSL3_RT_MAX_PLAIN_LENGTH];
  std::string records;  // encrypted TLS records that are about to be sent
};

Workspace& workspace() {
  thread_local const auto kept = std::make_unique<Workspace>();
  return *kept;
}

}  // namespace

TlsLayer::TlsLayer(Transport below, SSL_CTX* context, config::UserFrom user_from,
                   std::shared_ptr<const config::SharedKeys> keys)
    : below_(std::move(below)), ssl_(SSL_new(context)), user_from_(user_from) {
  attach_bio();
  if (keys) key_ = std::make_unique<config::KeyClaim>(std::move(keys));
  SSL_set_app_data(ssl_, key_.get());
  SSL_set_accept_state(ssl_);
}

TlsLayer::TlsLayer(Transport below, SSL_CTX* context, const std::string& host, bool check_host)
    : below_(std::move(below)), ssl_(SSL_new(context)) {
  attach_bio();
  SSL_set_connect_state(ssl_);
  X509_VERIFY_PARAM* wanted = SSL_get0_param(ssl_);
  if (config::is_address(host)) {
    if (check_host) SKALD_ASSERT(X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1);
  } else {
    SSL_set_tlsext_host_name(ssl_, host.c_str());
    if (check_host) SKALD_ASSERT(SSL_set1_host(ssl_, host.c_str()) == 1);
  }
  ERR_clear_error();
  SSL_do_handshake(ssl_);  // begins the handshake; read() continues it
  if (send_records() == Io::Status::failed) end_ = Io::Status::failed;
}

void TlsLayer::attach_bio() {
  BIO* bio = ssl_ == nullptr ? nullptr : BIO_new(bio_method());
  SKALD_ASSERT(bio != nullptr);  // fails only when out of memory
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
}

TlsLayer::~TlsLayer() { SSL_free(ssl_); }

BIO_METHOD* TlsLayer::bio_method() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "skald loop");
    BIO_meth_set_read(made, &TlsLayer::take_received);
    BIO_meth_set_write(made, &TlsLayer::give_records);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

int TlsLayer::take_received(BIO* bio, char* at, int size) {
  auto* self = static_cast<TlsLayer*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (self->input_.empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const std::size_t taken = std::min(self->input_.size(), static_cast<std::size_t>(size));
  std::memcpy(at, self->input_.data(), taken);
  self->input_.remove_prefix(taken);
  return static_cast<int>(taken);
}

int TlsLayer::give_records(BIO* bio, const char* bytes, int size) {
  BIO_clear_retry_flags(bio);
  workspace().records.append(bytes, static_cast<std::size_t>(size));
  return size;
}

bool TlsLayer::has_input() const {
  return end_ != Io::Status::done || !unread_.empty() || SSL_pending(ssl_) > 0;
}

Io TlsLayer::read(char* at, std::size_t size) {
  if (end_ != Io::Status::done) return {end_, 0};
  const std::string unread = std::exchange(unread_, {});
  input_ = unread;
  if (unread.empty() && SSL_pending(ssl_) == 0) {
    Workspace& space = workspace();
    // Ask for enough bytes to cover a whole TLS record, because a partial record cannot be
    // decrypted.
    const std::size_t wanted =
        std::clamp<std::size_t>(size, SSL3_RT_MAX_PACKET_SIZE, sizeof space.received);
    const Io io = below_.read(space.received, wanted);
    // A peer that has sent nothing is a probe. A client that rejects our certificate may only
    // close.
    if (io.size == 0 && io.status != Io::Status::waiting && SSL_is_server(ssl_) == 1 &&
        SSL_is_init_finished(ssl_) == 0 && BIO_number_read(SSL_get_rbio(ssl_)) > 0)
      set_failure("the client has broken off the TLS handshake");
    if (io.size == 0) return io;
    input_ = {space.received, io.size};
  }
  const std::size_t given = decrypt(at, size);
  unread_.assign(input_);
  input_ = {};
  if (send_records() == Io::Status::failed || unsent_.size() > kUnsentMax) {
    end_ = Io::Status::failed;
  }
  if (given > 0) return {Io::Status::done, given};
  if (end_ != Io::Status::done) return {end_, 0};
  // Send the TCP ACK now. After the handshake, a client may hold back its CONNECT until this ACK
  // arrives (Nagle's algorithm).
  below_.acknowledge();
  return {Io::Status::waiting, 0};
}

/// Decrypts the received bytes, or takes the next steps of the handshake.
std::size_t TlsLayer::decrypt(char* at, std::size_t size) {
  ERR_clear_error();
  std::size_t given = 0;
  while (given < size) {
    std::size_t n = 0;
    const int result = SSL_read_ex(ssl_, at + given, size - given, &n);
    if (key_ && !key_->is_proved() && (n > 0 || is_ready()) && !key_->accept(has_used_key(ssl_))) {
      fail();
      return 0;
    }
    given += n;
    if (result == 1) continue;
    const int error = SSL_get_error(ssl_, result);
    if (error == SSL_ERROR_ZERO_RETURN) {
      end_ = Io::Status::ended;
    } else if (error != SSL_ERROR_WANT_READ) {
      fail();
    }
    break;
  }
  return given;
}

void TlsLayer::fail() {
  end_ = Io::Status::failed;
  const long verified = SSL_get_verify_result(ssl_);
  const char* reason = verified == X509_V_OK ? ERR_reason_error_string(ERR_peek_error())
                                             : X509_verify_cert_error_string(verified);
  if (verified == X509_V_ERR_CRL_HAS_EXPIRED) reason = "the list in revoked_file has expired";
  if (verified == X509_V_ERR_UNABLE_TO_GET_CRL)
    reason = "revoked_file has no list of the certificate's authority";
  if (verified == X509_V_ERR_APPLICATION_VERIFICATION)
    reason = "it shows a certificate, so it does not know the psk_identity";
  set_failure(reason == nullptr ? "TLS failed" : reason);
}

void TlsLayer::set_failure(const char* reason) {
  const int code = ERR_GET_REASON(ERR_peek_error());
  const bool is_mismatch =
      end_ == Io::Status::failed &&
      (code == SSL_R_BINDER_DOES_NOT_VERIFY || code == SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC);
  failure_ = key_ ? key_->explain(reason, is_mismatch) : reason;
}

Io TlsLayer::write(const iovec* pieces, std::size_t count) {
  if (!unsent_.empty()) {
    const Io::Status status = send_records();
    if (status != Io::Status::done) return {status, 0};
  }
  const std::size_t taken = encrypt(pieces, count);
  const Io::Status status = send_records();
  return {end_ == Io::Status::failed ? end_ : status, taken};
}

/// Encrypts up to kEncryptedAtOnce bytes of `pieces`, and returns the number of bytes consumed.
std::size_t TlsLayer::encrypt(const iovec* pieces, std::size_t count) {
  Workspace& space = workspace();
  std::size_t joined = 0;  // bytes collected in space.record
  std::size_t taken = 0;
  for (std::size_t i = 0; i < count && taken < kEncryptedAtOnce; ++i) {
    const char* from = static_cast<const char*>(pieces[i].iov_base);
    std::size_t left = std::min(pieces[i].iov_len, kEncryptedAtOnce - taken);
    taken += left;
    while (left > 0) {
      const std::size_t n = std::min(left, sizeof space.record - joined);
      if (n == sizeof space.record) {
        if (!encrypt_record(from, n)) return 0;
      } else {
        std::memcpy(space.record + joined, from, n);
        joined += n;
      }
      from += n;
      left -= n;
      if (joined == sizeof space.record && !encrypt_record(space.record, std::exchange(joined, 0)))
        return 0;
    }
  }
  return joined == 0 || encrypt_record(space.record, joined) ? taken : 0;
}

bool TlsLayer::encrypt_record(const char* bytes, std::size_t size) {
  ERR_clear_error();
  std::size_t written = 0;
  if (SSL_write_ex(ssl_, bytes, size, &written) == 1) return true;
  fail();
  return false;
}

Io::Status TlsLayer::send_records() { return send_encoded(below_, workspace().records, unsent_); }

void TlsLayer::introduce(Introduction& client) const {
  below_.introduce(client);
  client.tls = ssl_;
  client.key = key_.get();
  if (key_ && user_from_ == config::UserFrom::psk_identity) client.user = key_->identity();
  if (user_from_ != config::UserFrom::connect && SSL_get0_peer_certificate(ssl_) != nullptr) {
    client.user = user_of(ssl_, user_from_);
  }
}

/// Sends close_notify, so that the peer does not treat the close as an error. It is sent at most
/// once, and only after a successful handshake.
void TlsLayer::say_goodbye() {
  const bool may = end_ != Io::Status::failed && SSL_is_init_finished(ssl_) == 1 &&
                   (SSL_get_shutdown(ssl_) & SSL_SENT_SHUTDOWN) == 0;
  if (!may) return;
  ERR_clear_error();
  SSL_shutdown(ssl_);
  send_records();
}

}  // namespace skald::actors::net
