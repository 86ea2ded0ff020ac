#include "actors/net/listener.h"

#include "actors/net/chain.h"
#include "actors/net/proxy_layer.h"
#include "actors/net/tls_layer.h"
#include "actors/net/websocket_layer.h"
#include "actors/process/log.h"
#include "config/listeners.h"

namespace skald::actors::net {

Listener::Listener(const config::Listener& options, const Listener* predecessor)
    : options_(options),
      proxies_(*config::Networks::parse(options.proxy_from)),
      rules_{
          .path = options.path, .origins = options.origins, .forwarded_for = options.forwarded_for},
      trust_(predecessor != nullptr ? predecessor->trust_ : std::make_shared<Trust>()) {}

const char* Listener::speaks() const {
  switch (options_.protocol) {
    case config::Protocol::tcp:
      return "MQTT";
    case config::Protocol::tls:
      return "MQTT over TLS";
    case config::Protocol::ws:
      return "MQTT over WebSocket";
    case config::Protocol::wss:
      return "MQTT over WebSocket and TLS";
  }
  return "";
}

Transport Listener::open(int fd) const {
  Transport transport(fd);
  if (options_.proxy) transport = Transport(fd, std::make_unique<ProxyLayer>(std::move(transport)));
  if (has_tls()) {
    const auto own = certificates();
    transport = Transport(fd, std::make_unique<TlsLayer>(std::move(transport), own->context.get(),
                                                         options_.user_from, own->keys));
  }
  if (config::has_websocket(options_.protocol)) {
    transport = Transport(fd, std::make_unique<WebSocketLayer>(std::move(transport), rules_));
  }
  return transport;
}

bool Listener::is_proxy(const Peer& peer) const {
  if (!options_.proxy && !options_.forwarded_for) return false;
  return config::is_socket_path(options_.bind) || proxies_.contains(peer.address);
}

const char* Listener::why_untrusted(const Transport& transport, std::uint32_t& version) const {
  std::uint64_t newest = version;
  // Read these before the verdict, because close() empties them after it.
  const auto newer = trust_->certificates.newer(newest);
  const char* why = trust_->why_closed;
  if (why == nullptr && newer && (!options_.client_ca_file.empty() || newer->keys)) {
    Introduction client;
    transport.introduce(client);
    why = client.key != nullptr ? client.key->why_untrusted(*newer->keys)
                                : why_client_untrusted(client.tls, newer->context.get());
  }
  if (why == nullptr) version = static_cast<std::uint32_t>(newest);
  return why;
}

Result<Certificates> Listener::read_certificates(const config::Listener& wanted) const {
  auto read = config::has_tls(wanted.protocol) ? load_certificates(wanted) : Certificates{};
  // A start only warns of a failed trial. A reload must not lock out the clients that work now.
  const auto old = certificates();
  if (read && !read->trial && old && old->context && old->trial) return read->trial.error();
  return read;
}

void Listener::use(Certificates certificates) {
  for (const std::string& warning : certificates.warnings) log_warning("{}", warning);
  trust_->certificates.publish(std::make_shared<const Certificates>(std::move(certificates)));
}

void Listener::close(const char* why) {
  trust_->why_closed = why;
  // An accepted socket may still wait for its handshake. That fails with an empty context.
  Certificates none;
  none.context = {SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
  use(std::move(none));
}

}  // namespace skald::actors::net
