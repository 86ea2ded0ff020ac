#include "actors/net/listener.h"

#include "actors/net/chain.h"
#include "actors/net/proxy_layer.h"
#include "actors/net/tls_layer.h"
#include "actors/net/websocket_layer.h"
#include "actors/process/log.h"
#include "config/listeners.h"

namespace skald::actors::net {

Listener::Listener(const config::Listener& options, config::Networks proxies)
    : options_(options),
      proxies_(std::move(proxies)),
      rules_{.path = options.path,
             .origins = options.origins,
             .forwarded_for = options.forwarded_for} {}

Result<std::shared_ptr<Listener>> Listener::make(const config::Listener& options) {
  auto proxies = config::Networks::parse(options.proxy_from);
  if (!proxies) return proxies.error();
  const std::shared_ptr<Listener> made(new Listener(options, std::move(*proxies)));
  auto certificates = made->read_certificates();
  if (!certificates) return certificates.error();
  made->use(std::move(*certificates));
  return made;
}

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
    transport = Transport(fd, std::make_unique<TlsLayer>(std::move(transport), context().get(),
                                                         options_.user_from, keys()));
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
  const std::uint32_t newest = version_;
  if ((options_.client_ca_file.empty() && options_.psk_file.empty()) || version == newest)
    return nullptr;
  Introduction client;
  transport.introduce(client);
  const char* const why = client.key != nullptr ? client.key->why_untrusted(*keys())
                                                : why_client_untrusted(client.tls, context().get());
  if (why == nullptr) version = newest;
  return why;
}

Result<Certificates> Listener::read_certificates() const {
  auto read = has_tls() ? load_certificates(options_) : Certificates{};
  // A start only warns of a failed trial. A reload must not lock out the clients that work now.
  const std::lock_guard lock(mutex_);
  if (read && !read->trial && certificates_.context && certificates_.trial)
    return read->trial.error();
  return read;
}

void Listener::use(Certificates certificates) {
  for (const std::string& warning : certificates.warnings) log_warning("{}", warning);
  const std::lock_guard lock(mutex_);
  std::swap(certificates_, certificates);  // frees the old keys after the lock is released
  ++version_;
}

std::int64_t Listener::certificate_ends_s() const {
  const std::lock_guard lock(mutex_);
  return certificates_.ends_s;
}

std::vector<Expiry> Listener::expiries() const {
  const std::lock_guard lock(mutex_);
  return certificates_.expiries;
}

std::shared_ptr<const config::SharedKeys> Listener::keys() const {
  const std::lock_guard lock(mutex_);
  return certificates_.keys;
}

std::shared_ptr<SSL_CTX> Listener::context() const {
  const std::lock_guard lock(mutex_);
  return certificates_.context;
}

}  // namespace skald::actors::net
