#include "actors/broker/connection_actor.h"

#include <sys/uio.h>

#include <utility>

#include "actors/broker/connection_log.h"
#include "actors/broker/loop_actor.h"
#include "actors/net/certificates.h"
#include "actors/net/listener.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

/// The largest read that is treated as a lone PUBACK or PUBCOMP. It leaves room for a reason code
/// and a few properties.
constexpr std::size_t kAckMax = 32;
constexpr std::size_t kPiecesMax = 64;

/// True for PUBACK and PUBCOMP, which get no reply.
bool is_last_ack(char first_byte) {
  const auto type = static_cast<codec::PacketType>(static_cast<unsigned char>(first_byte) >> 4);
  return type == codec::PacketType::puback || type == codec::PacketType::pubcomp;
}

}  // namespace

ConnectionActor::ConnectionActor(caf::actor_config& config, LoopActor& loop_actor,
                                 Accepted accepted)
    : LightActor(config),
      loop_actor_(loop_actor),
      listener_(*accepted.listener),
      transport_(listener_.open(accepted.fd)),
      from_proxy_(accepted.from_proxy),
      connection_(loop_actor.broker().host(), *this, std::move(accepted.from)) {}

void ConnectionActor::on_exit_message(const caf::exit_msg&) {
  enter();
  if (!connection_.is_open()) return;
  loop_actor_.new_burst();
  connection_.close(codec::ReasonCode::administrative_action, session::End::administrative);
}

void ConnectionActor::start() {
  enter();
  caf::intrusive_ptr_add_ref(ctrl());
  event_assign(&read_event_, loop().base(), transport_.fd(), EV_READ | EV_PERSIST,
               &ConnectionActor::on_readable, this);
  SKALD_ASSERT(event_add(&read_event_, nullptr) == 0);
}

void ConnectionActor::on_readable(evutil_socket_t, short, void* self) noexcept {
  auto* session = static_cast<ConnectionActor*>(self);
  session->enter();
  session->read();
  session->loop_actor_.carry_out();
}

void ConnectionActor::on_writable(evutil_socket_t, short, void* self) noexcept {
  auto* session = static_cast<ConnectionActor*>(self);
  session->enter();
  session->loop_actor_.new_burst();
  session->connection_.writable();
}

void ConnectionActor::read() {
  const broker::Connection::Space space = connection_.space();
  const net::Io io = transport_.read(space.at, space.size);
  // Refresh the snapshot of subscriptions after reading, not before. A publish must reach every
  // subscription that was acknowledged before the client sent the publish.
  loop_actor_.new_burst();
  const bool ends_flow = io.size > 0 && io.size <= kAckMax && is_last_ack(space.at[0]);
  if (!announced_ && (io.size > 0 || *transport_.failure() != '\0')) [[unlikely]]
    announce();
  connection_.received(io.size);
  if (io.status == net::Io::Status::ended) connection_.ended();
  if (io.status == net::Io::Status::failed) connection_.failed();
  // We send no reply to a PUBACK, a PUBCOMP or a partial packet, so the kernel would delay the TCP
  // ACK. Send it now, because the client may hold back its next bytes until then (Nagle's
  // algorithm).
  const bool unanswered =
      (ends_flow && connection_.session().has_published()) || connection_.has_input();
  if (unanswered && io.size > 0 && connection_.is_open()) transport_.acknowledge();
  if (!io.is_over()) serve_transport();
}

/// Logs the new connection. Called only once the peer has sent MQTT or caused an error, so health
/// checks are not logged.
void ConnectionActor::announce() {
  announced_ = true;
  if (!connection_.peer().own) log_connection(connection_.peer());
}

/// Handles input and output that are buffered in the transport, for which the socket raises no
/// event.
void ConnectionActor::serve_transport() {
  if (transport_.has_output()) await_room();
  if (transport_.has_input() && wanted_) event_active(&read_event_, EV_READ, 0);
}

// -- called by the broker's connection

broker::ClientTransport::Written ConnectionActor::write(const session::Output::Piece* pieces,
                                                        std::size_t count) {
  if (count == 0 && !transport_.has_output()) return {};
  iovec vectors[kPiecesMax];
  for (std::size_t i = 0; i < count; ++i) {
    vectors[i] = {const_cast<char*>(pieces[i].data), pieces[i].size};
  }
  const net::Io io = transport_.write(vectors, count);
  return {.size = io.size,
          .full = io.status == net::Io::Status::waiting,
          .broken = io.status == net::Io::Status::failed};
}

void ConnectionActor::introduce(broker::Peer& client, std::optional<std::string>& user) {
  net::Introduction known{.peer = {client.address, client.port, client.loopback},
                          .from_proxy = from_proxy_,
                          .user = {}};
  transport_.introduce(known);
  client.address = std::move(known.peer.address);
  client.port = known.peer.port;
  client.loopback = known.peer.loopback;
  user = std::move(known.user);
}

std::optional<broker::ClientCertificate> ConnectionActor::certificate() const {
  net::Introduction client;
  transport_.introduce(client);
  const X509* const shown = client.tls == nullptr ? nullptr : SSL_get0_peer_certificate(client.tls);
  if (shown == nullptr) return std::nullopt;
  return broker::ClientCertificate{net::text_of_name(X509_get_subject_name(shown)),
                                   net::text_of_name(X509_get_issuer_name(shown)),
                                   net::expiry_of(shown), net::issue_time_of(shown),
                                   net::validity_of(shown, {}).begins_s};
}

std::string ConnectionActor::psk_identity() const {
  net::Introduction client;
  transport_.introduce(client);
  return client.key == nullptr ? "" : client.key->identity();
}

const char* ConnectionActor::why_untrusted() {
  return listener_.why_untrusted(transport_, trusted_version_);
}

void ConnectionActor::await_room() {
  if (write_event_ == nullptr) {
    write_event_ =
        event_new(loop().base(), transport_.fd(), EV_WRITE, &ConnectionActor::on_writable, this);
    SKALD_ASSERT(write_event_ != nullptr);
  }
  SKALD_ASSERT(event_add(write_event_, nullptr) == 0);
}

void ConnectionActor::watch(bool reading) {
  wanted_ = reading;
  if (reading) {
    SKALD_ASSERT(event_add(&read_event_, nullptr) == 0);
    serve_transport();
  } else {
    event_del(&read_event_);
  }
}

void ConnectionActor::end_output() { transport_.end_output(); }

void ConnectionActor::end() {
  event_del(&read_event_);
  if (write_event_ != nullptr) event_free(std::exchange(write_event_, nullptr));
  transport_.close();
  loop_actor_.closed();
  enter();
  cleanup(caf::exit_reason::user_shutdown, &loop());
  caf::intrusive_ptr_release(ctrl());  // often the last reference, which destroys *this
}

}  // namespace skald::actors
