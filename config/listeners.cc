#include "config/listeners.h"

#include <algorithm>

#include "config/accounts.h"
#include "config/endpoint.h"
#include "config/keys.h"
#include "config/listener_topics.h"
#include "config/networks.h"

namespace skald::config {
namespace {

bool says_who(const Options& options, const Listener& listener) {
  return options.mqtt.allow_anonymous || listener.anonymous != Anonymous::standard ||
         !options.users.empty() || !options.auth.password_file.empty() ||
         !options.auth.token_file.empty() || !options.auth.token_jwks_url.empty() ||
         !options.auth.http_url.empty() || !options.auth.sql_login.empty() ||
         listener.user_from == UserFrom::psk_identity ||
         (listener.client_certificate == ClientCertificate::required &&
          listener.user_from != UserFrom::connect);
}

class Faults {
 public:
  explicit Faults(const Options& options) : options_(options) {}

  std::vector<ListenerFault> take() {
    for (; at_ < options_.listeners.size(); ++at_) {
      const Listener& listener = options_.listeners[at_];
      check_address(listener);
      check_tls(listener);
      check_keys(listener);
      check_clients(listener);
      check_forwarded_for(listener);
      check_topics(listener);
      if (!listener.tenant.empty() && !is_tenant_key(listener.tenant))
        add("tenant", "must be a tenant's name: letters, digits, _, - and .");
      if (const auto networks = Networks::parse(listener.proxy_from); !networks) {
        add("proxy_from", networks.error().message);
      }
    }
    return std::move(faults_);
  }

 private:
  void add(std::string_view key, std::string what) {
    faults_.push_back({at_, key, std::move(what)});
  }

  /// Checks that the listener's address is valid and does not conflict with an earlier listener. A
  /// public listener also needs some way to log in, because by default anonymous clients are
  /// admitted on loopback only (design.md section 5). A node with a data directory is exempt from
  /// that rule: it refuses remote clients until operators add users at run time.
  void check_address(const Listener& listener) {
    const auto meets = [&listener](const Listener& other) {
      return overlap(listener.bind, listener.port, other.bind, other.port);
    };
    const bool is_path = is_socket_path(listener.bind);
    if (listener.bind != kLocalhost && !is_address(listener.bind) && !is_path) {
      add("bind", "must be an IPv4 or IPv6 address, localhost, or the path of a unix socket");
    } else if (!is_loopback(listener.bind) && !says_who(options_, listener) &&
               options_.node.data_dir.empty()) {
      add("bind",
          "is open to other machines, but no login is configured; add a [[user]] or a [auth] "
          "password_file, token_file, http_url or sql_login, set [mqtt] allow_anonymous = true to "
          "let anyone "
          "in, set [node] data_dir and use `skald ctl user add`, or bind to localhost");
    } else if (std::any_of(options_.listeners.data(), options_.listeners.data() + at_, meets)) {
      add(is_path ? "bind" : "port",
          is_path ? "another listener uses this path" : "another listener uses this port");
    }
    if (!is_path && listener.socket_access != SocketAccess::everyone) {
      add("socket_access", "has no effect unless bind is the path of a unix socket");
    }
  }

  /// Checks that a TLS listener has a certificate or keys. Rejects TLS settings on any other
  /// listener, because they would wrongly suggest that its connections are encrypted.
  void check_tls(const Listener& listener) {
    if (has_tls(listener.protocol)) {
      if (listener.certificate_file.empty() && listener.psk_file.empty())
        add("protocol", "needs a certificate_file or a psk_file");
      return;
    }
    constexpr const char* kNoTls = "has no effect without protocol = \"tls\" or \"wss\"";
    if (!listener.certificate_file.empty()) add("certificate_file", kNoTls);
    if (listener.client_certificate != ClientCertificate::no) add("client_certificate", kNoTls);
    if (!listener.psk_file.empty()) add("psk_file", kNoTls);
  }

  void check_keys(const Listener& listener) {
    if (listener.psk_file.empty()) {
      constexpr const char* kNoKeys = "has no effect without psk_file";
      if (listener.psk_format != PskFormat::unset) add("psk_format", kNoKeys);
      if (!listener.psk_hint.empty()) add("psk_hint", kNoKeys);
      if (listener.user_from == UserFrom::psk_identity) add("user_from", "needs a psk_file");
      return;
    }
    if (listener.psk_format == PskFormat::unset)
      add("psk_file", "needs psk_format = \"hex\", as in Mosquitto, or \"text\", as in EMQX");
    if (listener.client_certificate != ClientCertificate::no)
      add("client_certificate", "cannot be combined with psk_file; give each its own listener");
    if (listener.certificate_file.empty() && !listener.key_file.empty())
      add("key_file", "has no effect without certificate_file");
  }

  void check_clients(const Listener& listener) {
    if (listener.client_certificate != ClientCertificate::no) {
      if (!listener.client_ca_file.empty()) return;
      if (listener.user_from != UserFrom::fingerprint)
        add("client_certificate", "needs a client_ca_file, or user_from = \"fingerprint\"");
      if (!listener.revoked_file.empty()) add("revoked_file", "needs a client_ca_file");
      return;
    }
    constexpr const char* kNotAsked = "has no effect without client_certificate";
    if (!listener.client_ca_file.empty()) add("client_ca_file", kNotAsked);
    if (!listener.revoked_file.empty()) add("revoked_file", kNotAsked);
    if (listener.user_from != UserFrom::connect && listener.user_from != UserFrom::psk_identity)
      add("user_from", kNotAsked);
  }

  void check_forwarded_for(const Listener& listener) {
    if (!listener.forwarded_for) return;
    if (!has_websocket(listener.protocol)) {
      add("forwarded_for", "has no effect without protocol = \"ws\" or \"wss\"");
    } else if (listener.proxy) {
      add("forwarded_for",
          "cannot be combined with `proxy`: such a proxy passes X-Forwarded-For on unchecked, so "
          "clients could forge it");
    }
  }

  void check_topics(const Listener& listener) {
    if (std::string what = mount_point_problem(listener.mount_point); !what.empty())
      add("mount_point", std::move(what));
    for (const std::string& entry : listener.auto_subscribe) {
      if (const auto parsed = parse_auto_subscription(entry, listener.mount_point); !parsed)
        add("auto_subscribe", "\"" + entry + "\" " + parsed.error().message);
    }
  }

  const Options& options_;
  std::size_t at_ = 0;
  std::vector<ListenerFault> faults_;
};

}  // namespace

std::vector<ListenerFault> faults_of_listeners(const Options& options) {
  return Faults(options).take();
}

bool is_socket_path(const std::string& bind) { return bind.starts_with('/'); }

bool is_loopback(const std::string& bind) {
  const Address address = parse_address(bind).value_or(Address{});
  const bool is_mapped = address.ipv4() != nullptr && !address.is_dotted;
  return bind == kLocalhost || is_socket_path(bind) || (address.is_loopback() && !is_mapped);
}

bool overlap(const std::string& a, std::uint16_t port_a, const std::string& b,
             std::uint16_t port_b) {
  if (is_socket_path(a) || is_socket_path(b)) return a == b;
  if (port_a != port_b || port_a == 0) return false;
  const auto takes = [](const std::string& all, const std::string& one) {
    if (all == one || all == "::") return true;
    if (all == kLocalhost) return one == "127.0.0.1" || one == "::1";
    return all == "0.0.0.0" && !one.contains(':');  // also matches "localhost"
  };
  return takes(a, b) || takes(b, a);
}

}  // namespace skald::config
