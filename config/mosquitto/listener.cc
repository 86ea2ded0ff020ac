#include "config/mosquitto/listener.h"

#include <algorithm>
#include <utility>

#include "config/endpoint.h"
#include "config/keys.h"
#include "config/listeners.h"

namespace skald::config::mosquitto {
namespace {

bool speaks_mqtt(const OldListener& listener) {
  const Line* protocol = find_line(listener.options, "protocol");
  return protocol == nullptr || protocol->word() == "mqtt" || protocol->word() == "websockets";
}

class ListenerTranslator {
 public:
  ListenerTranslator(const OldBroker& broker, const OldListener& old, const OldLogins& logins,
                     const Request& request)
      : broker_(broker), old_(old), logins_(logins), request_(request) {}

  NewListener take() {
    const std::string name =
        old_.implied ? "the default listener" : "listener " + std::to_string(old_.port);
    made_.name = escaped(old_.host.empty() ? name : name + " " + old_.host);
    using Step = void (ListenerTranslator::*)();
    using T = ListenerTranslator;
    for (const Step step : {&T::check_protocol, &T::check_guards, &T::check_go_auth, &T::check_keys,
                            &T::check_certificates, &T::check_logins, &T::address, &T::tls,
                            &T::keys, &T::web, &T::proxy, &T::mount_point}) {
      if (!made_.left_out) (this->*step)();
    }
    if (made_.left_out) {
      std::erase_if(made_.rows, [](const Row& row) { return row.rule != Rule::guards; });
    }
    return std::move(made_);
  }

 private:
  const Line* find(std::string_view name) const { return find_line(old_.options, name); }
  bool on(std::string_view name) const { return is_on(find(name)); }
  bool has_keys() const { return find("psk_hint") != nullptr; }
  bool has_certificate() const { return find("certfile") != nullptr && find("keyfile") != nullptr; }
  bool has_tls() const { return has_keys() || has_certificate(); }
  bool is_web() const { return find("protocol") && find("protocol")->word() == "websockets"; }

  void leave_out(const Line* line, std::string why) {
    made_.left_out = true;
    made_.rows.push_back({Rule::guards, line == nullptr ? old_.place : line->place,
                          line == nullptr ? made_.name : shown(*line), made_.name + " is left out",
                          std::move(why)});
  }

  void check_protocol() {
    const Line* protocol = find("protocol");
    if (!speaks_mqtt(old_)) {
      return leave_out(protocol,
                       "it is not for MQTT; Skald has a page and an API of its own, see "
                       "docs/reference/api.md");
    }
    if (old_.unclear) {
      return leave_out(
          &*old_.unclear,
          "after `port` or `bind_address`, Mosquitto 2.0 and 2.1 apply this line to different "
          "listeners; move those two options and their settings before the first `listener`");
    }
    // In Skald, all listeners accept the same MQTT versions. If another listener accepts a version
    // that this one refuses, leave this one out. Importing it would admit more clients than before.
    const std::string own = versions_of(old_);
    for (const OldListener& other : broker_.listeners) {
      if (!speaks_mqtt(other) || versions_of(other).find_first_not_of(own) == std::string::npos) {
        continue;
      }
      return leave_out(find("accept_protocol_versions"),
                       "another listener takes more versions of MQTT, and Skald has one setting "
                       "for all");
    }
  }

  /// True if the line would restrict access, but other lines make it ineffective.
  bool is_overruled(const Line& line) const {
    if (line.name == "use_subject_as_username") return on("use_identity_as_username");
    return line.name == "capath" && (!on("require_certificate") || find("cafile") != nullptr);
  }

  void check_guards() {
    for (const LineMap* lines : {&broker_.options, &old_.options}) {
      for (const auto& [name, line] : *lines) {
        const Option& option = *find_option(name);
        if (option.rule != Rule::guards) continue;
        if (protects(option, line.word()) && !is_overruled(line)) {
          leave_out(&line, note_of(option));
        } else if (name == "capath" && on("require_certificate")) {
          made_.rows.push_back({Rule::missing, line.place, shown(line), "", note_of(option)});
        } else {
          made_.rows.push_back({Rule::needless, line.place, shown(line), "", "as here"});
        }
      }
    }
  }

  /// Mosquitto 2.0 does not ask go-auth where one of its own files decides. Skald asks both, and so
  /// would allow more.
  void check_go_auth() {
    if (!old_.go_auth) return;
    for (Row row : old_.go_auth->rows) {
      if (row.rule != Rule::guards) continue;
      made_.left_out = true;
      row.now = made_.name + " is left out";
      made_.rows.push_back(std::move(row));
    }
    for (const Line* file :
         {find("password_file"), old_.go_auth->has_rights ? find("acl_file") : nullptr}) {
      if (file != nullptr)
        leave_out(file,
                  "Mosquitto asks either this file or go-auth, never both; delete one of them");
    }
  }

  void check_keys() {
    if (!has_keys()) return;
    if (find("psk_file") == nullptr) {
      leave_out(find("psk_hint"), "Skald needs the keys in a psk_file");
    } else if (on("require_certificate")) {
      leave_out(find("require_certificate"), "keys and client certificates need a listener each");
    } else if (is_web()) {
      leave_out(find("psk_hint"), "Mosquitto 2.0 uses no keys with WebSocket; delete this line");
    }
  }

  /// Leaves the listener out if its certificate options are misleading: they look like protection,
  /// but in Mosquitto they either do nothing or lock all clients out.
  void check_certificates() {
    const Line* certificate = find("certfile");
    const Line* key = find("keyfile");
    const Line* proxy = find("enable_proxy_protocol");
    const bool asks = on("require_certificate");
    if ((certificate == nullptr) != (key == nullptr)) {
      leave_out(certificate == nullptr ? key : certificate,
                "without both certfile and keyfile Mosquitto does not encrypt; add the other one");
    } else if (proxy != nullptr && !has_tls() && (asks || on("use_identity_as_username"))) {
      leave_out(proxy, "Skald does not take a client's certificate from the proxy");
    } else if (asks && certificate == nullptr) {
      leave_out(find("require_certificate"),
                "without certfile and keyfile Mosquitto asks for no certificate; add them");
    } else if (logins_.certified && !asks && !has_keys()) {
      leave_out(find("use_identity_as_username"),
                "without `require_certificate true` Mosquitto asks for no certificate, so nobody "
                "can log in there; add it");
    } else if (asks && find("cafile") == nullptr) {
      leave_out(find("require_certificate"), "without a cafile no client can connect");
    }
  }

  void check_logins() {
    if (!logins_.nobody()) return;
    std::string why =
        "nobody can log in there: it has no password_file, and takes no anonymous clients";
    // Give the hint only if Mosquitto 1.x would have admitted clients here.
    if (broker_.may_be_version_1 && logins_of(broker_, old_, true).anonymous) {
      why += ". Mosquitto 1.x let everybody in there; if `mosquitto -h` shows 1.x, say --from 1";
    }
    leave_out(nullptr, std::move(why));
  }

  void set(std::string_view key, std::string value, const Line* line, std::string note = "") {
    const std::string now = "[[listener]] " + std::string(key) + " = " + value;
    std::string origin = line == nullptr ? "" : line->name + ", " + line->place;
    if (line != nullptr) {
      made_.rows.push_back({Rule::other, line->place, shown(*line), now, std::move(note)});
    }
    made_.table.set(key, std::move(value), std::move(origin));
  }

  /// The value for `bind`. Fails if Skald would listen on more addresses than Mosquitto did.
  Result<std::string> bind() const {
    if (old_.port == 0) {
      if (is_socket_path(old_.host)) return old_.host;
      return Error{"write the whole path of the socket"};
    }
    const Line* domain = find("socket_domain");
    const std::string family = domain == nullptr ? "" : domain->word();
    // Accept "lo", because Mosquitto's WebSocket listeners also take interface names.
    if (old_.host == kLocalhost || old_.host == "lo") {
      if (family.empty()) return std::string(kLocalhost);
      return std::string(family == "ipv4" ? "127.0.0.1" : "::1");
    }
    if (old_.host.empty() && family.empty()) return std::string("::");
    const std::string all = family == "ipv4" ? "0.0.0.0" : "::";
    const std::string numeric = old_.host.empty() ? all : request_.resolve(old_.host);
    const bool six = numeric.contains(':');
    if (!is_address(numeric) || family == (six ? "ipv4" : "ipv6")) {
      return Error{"no address is known for " + old_.host};
    }
    if (six && numeric.find_first_not_of(":0") == std::string::npos) {
      return Error{"it takes IPv6 only, and Skald's `::` takes IPv4, too; name one IPv6 address"};
    }
    return numeric;
  }

  void address() {
    const Result<std::string> bound = bind();
    if (!bound) return leave_out(nullptr, bound.error().message);
    made_.table.set("bind", quoted(*bound), old_.place);
    std::string now = "[[listener]] bind = " + quoted(*bound);
    std::string note;
    if (is_socket_path(*bound)) {
      made_.table.set("socket_access", quoted("group"), "as Mosquitto's sockets");
      note = "its clients need the group of the node, as they needed that of Mosquitto";
    } else {
      made_.table.set("port", std::to_string(old_.port), "");
      now += ", port = " + std::to_string(old_.port);
    }
    if (old_.implied && old_.place != "default" && find("bind_address") == nullptr) {
      note = old_.host.empty()
                 ? "this line stands before the first `listener`, so Mosquitto opens its default "
                   "listener, too; delete it if nobody uses that"
                 : "without a `listener` line, newer versions of Mosquitto serve this machine only";
    }
    made_.rows.push_back({Rule::other, old_.place, made_.name, now, note});
  }

  void tls() {
    const bool web = is_web();
    const std::string_view name = has_tls() ? (web ? "wss" : "tls") : (web ? "ws" : "tcp");
    if (has_tls() || web) set("protocol", quoted(name), find("protocol"));
    if (!has_certificate()) return;
    const Line* authority = find("cafile");
    const Result<std::string> certificate =
        request_.chain(find("certfile")->rest, authority == nullptr ? "" : authority->rest);
    if (!certificate) return leave_out(find("certfile"), certificate.error().message);
    set("certificate_file", quoted(*certificate), find("certfile"),
        *certificate == find("certfile")->rest ? "" : "with its certificate chain");
    set("key_file", quoted(find("keyfile")->rest), find("keyfile"));
    if (!on("require_certificate")) return;  // check_certificates() has handled the cafile
    set("client_certificate", quoted("required"), find("require_certificate"));
    set("client_ca_file", quoted(authority->rest), authority);
    if (const Line* revoked = find("crlfile")) set("revoked_file", quoted(revoked->rest), revoked);
    if (logins_.certified) {
      set("user_from", quoted("common_name"), find("use_identity_as_username"));
    }
  }

  void keys() {
    if (!has_keys()) return;
    set("psk_file", quoted(find("psk_file")->rest), find("psk_file"));
    set("psk_format", quoted("hex"), nullptr);
    set("psk_hint", quoted(find("psk_hint")->rest), find("psk_hint"));
    if (logins_.certified) {
      set("user_from", quoted("psk_identity"), find("use_identity_as_username"));
    } else if (has_certificate()) {
      made_.rows.push_back({Rule::missing, old_.place, made_.name, "",
                            "here each of its clients needs a key; add a listener for the others"});
    }
  }

  void mount_point() {
    const Line* line = find("mount_point");
    if (line == nullptr) return;
    if (line->rest.starts_with('$') || line->rest.contains("${"))
      return leave_out(line, "here it cannot begin with `$`, and `${` begins a placeholder");
    set("mount_point", quoted(line->rest), line, note_of(*find_option(line->name)));
  }

  void web() {
    if (const Line* origins = find("websockets_origin")) {
      set("origins", quoted(origins->rest), origins);
    }
  }

  void proxy() {
    if (const Line* line = find("enable_proxy_protocol")) {
      set("proxy", "true", line, note_of(*find_option(line->name)));
    }
  }

  const OldBroker& broker_;
  const OldListener& old_;
  const OldLogins& logins_;
  const Request& request_;
  NewListener made_;
};

}  // namespace

NewListener translate_listener(const OldBroker& broker, const OldListener& listener,
                               const OldLogins& logins, const Request& request) {
  return ListenerTranslator(broker, listener, logins, request).take();
}

}  // namespace skald::config::mosquitto
