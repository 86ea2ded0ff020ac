#include "config/mosquitto/options.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "config/base/text.h"
#include "config/keys.h"

namespace skald::config::mosquitto {
namespace {

constexpr std::int64_t kNoInflightLimit = 65'535;
constexpr std::int64_t kNoQueueLimit = 68'719'476'736;
constexpr std::string_view kPlugin =
    "of the plug-ins only `password-file`, `acl-file`, `persist-sqlite` and `go-auth` with a SQL "
    "database are taken, one of each; in place of another one, write its users into a "
    "`password_file` and their rights into an `acl_file`, or see [logins.md](../guides/logins.md)";
constexpr std::string_view kCiphers = "Skald cannot narrow the ciphers that OpenSSL offers";
constexpr std::string_view kUnknown =
    "the import does not know this option, which might restrict access";
constexpr std::string_view kOff = "false 0";
constexpr std::string_view kUpToTls12 = "tlsv1 tlsv1.1 tlsv1.2";
constexpr std::string_view kOfPlugin = "belongs to its plug-in";
constexpr std::string_view kEngine = "write the key into a PEM file";

// clang-format off
constexpr Option kOptions[] = {
  {"allow_duplicate_messages", Group::broker, Rule::needless, "", "",
   "a client gets one copy of a message, however many of its subscriptions match"},
  {"autosave_interval", Group::broker, Rule::needless, "", "",
   "messages are on disk before they are acknowledged"},
  {"autosave_on_changes", Group::broker, Rule::needless, "", "",
   "messages are on disk before they are acknowledged"},
  {"check_retain_source", Group::broker, Rule::missing, "", "",
   "a publisher's permissions count when it publishes; clear its retained messages when you take "
   "them away"},
  {"clientid_prefixes", Group::broker, Rule::guards, "", "",
   "let users log in; an ACL file may use `%c`"},
  {"connection_messages", Group::broker, Rule::missing, "", "",
   "`[log] level = \"warning\"` leaves these lines out, and other notices, too"},
  {"enable_control_api", Group::broker, Rule::missing, "", "", "there is no `$CONTROL`"},
  {"global_max_clients", Group::broker, Rule::missing, "", "",
   "`TotalPersistentSessions` and `TotalConnections` in `[tenant.default]`"},
  {"global_max_connections", Group::broker, Rule::other, "tenant.default", "TotalConnections", ""},
  {"include_dir", Group::broker, Rule::taken, "", "",
   "its `*.conf` files are read in Mosquitto's order; the result is one file"},
  {"log_dest", Group::broker, Rule::other, "log", "file",
   "the log goes to standard error, which the service's journal keeps; set `file` for a file"},
  {"log_facility", Group::broker, Rule::needless, "", "",
   "the journal has the name of the service"},
  {"log_timestamp", Group::broker, Rule::needless, "", "", "each line has its time"},
  {"log_timestamp_format", Group::broker, Rule::needless, "", "", "each line has its time"},
  {"log_type", Group::broker, Rule::other, "log", "level", "the least important of the types"},
  {"max_inflight_bytes", Group::broker, Rule::missing, "", "",
   "`[mqtt] write_buffer_high` limits the unsent bytes of a connection"},
  {"max_inflight_messages", Group::broker, Rule::other, "mqtt", "max_inflight",
   "20 at least; messages stay in order with any number", kNoInflightLimit},
  {"max_keepalive", Group::broker, Rule::other, "mqtt", "max_keep_alive_s", ""},
  {"max_packet_size", Group::broker, Rule::taken, "mqtt", "max_packet_size",
   "without it 16 MiB; Mosquitto takes 256 MiB"},
  {"max_queued_bytes", Group::broker, Rule::taken, "mqtt", "max_queued_bytes",
   "without it the import writes 64 GiB, because Mosquitto has no limit. Topics and properties "
   "count, too. It also raises `max_group_bytes`", kNoQueueLimit},
  {"max_queued_messages", Group::broker, Rule::taken, "mqtt", "max_queued_messages",
   "without it the import writes Mosquitto's 1000. It also raises `max_group_bytes`; the "
   "[share of disk and memory](../guides/room.md) still holds"},
  {"memory_limit", Group::broker, Rule::missing, "", "",
   "`[node] queue_memory_bytes` limits the queues, `MemoryMax=` of systemd the process"},
  {"message_size_limit", Group::broker, Rule::other, "tenant.default", "MaxUserPayloadBytes",
   "a larger payload ends the connection; Mosquitto drops the message"},
  {"packet_buffer_size", Group::broker, Rule::needless, "", "", "a request may have 16 KiB"},
  {"per_listener_settings", Group::broker, Rule::other, "listener", "anonymous",
   "each listener has its own rule for anonymous clients; there is one password file and one ACL "
   "file for all"},
  {"persistence", Group::broker, Rule::other, "node", "data_dir",
   "a directory of its own; `--data` names it. Without either, the import writes an empty one, so "
   "that everything is in memory"},
  {"persistence_file", Group::broker, Rule::other, "node", "data_dir", "Skald has its own format"},
  {"persistence_location", Group::broker, Rule::other, "node", "data_dir",
   "Skald has a directory of its own"},
  {"persistent_client_expiration", Group::broker, Rule::other, "mqtt", "v3_session_expiry_s",
   "without it the import writes 0, because Mosquitto keeps sessions for ever"},
  {"pid_file", Group::broker, Rule::needless, "", "", "the service manager knows the process"},
  {"queue_qos0_messages", Group::broker, Rule::missing, "", "",
   "use QoS 1 for messages that offline clients must get"},
  {"retain_available", Group::broker, Rule::taken, "mqtt", "retain_available", ""},
  {"retain_expiry_interval", Group::broker, Rule::needless, "", "",
   "expired retained messages are never delivered"},
  {"retained_persistence", Group::broker, Rule::other, "node", "data_dir",
   "the old name of `persistence`"},
  {"retry_interval", Group::broker, Rule::needless, "", "", "Mosquitto ignores it, too"},
  {"set_tcp_nodelay", Group::broker, Rule::needless, "", "", "always on"},
  {"store_clean_interval", Group::broker, Rule::needless, "", "", "Mosquitto has dropped it, too"},
  {"sys_interval", Group::broker, Rule::other, "admin", "sys_interval_s", ""},
  {"upgrade_outgoing_qos", Group::broker, Rule::missing, "", "",
   "a message never arrives with a higher QoS than it was published with"},
  {"user", Group::broker, Rule::needless, "", "",
   "the service manager starts Skald as its own user"},
  {"websockets_headers_size", Group::broker, Rule::needless, "", "",
   "a request may have 16 KiB"},
  {"websockets_log_level", Group::broker, Rule::needless, "", "", ""},

  {"acl_file", Group::login, Rule::taken, "auth", "acl_file", "the same file, unchanged"},
  {"allow_anonymous", Group::login, Rule::taken, "mqtt", "allow_anonymous",
   "where it is for some listeners only: `anonymous` of these"},
  {"allow_zero_length_clientid", Group::login, Rule::guards, "", "",
   "`true` is what Skald does; `false` keeps clients without an id out", 0, "true 1"},
  {"auth_opt_", Group::login, Rule::needless, "", "", kOfPlugin},
  {"auth_plugin", Group::login, Rule::guards, "", "", kPlugin},
  {"auth_plugin_deny_special_chars", Group::login, Rule::needless, "", "", kOfPlugin},
  {"auto_id_prefix", Group::login, Rule::needless, "", "", "ids that Skald assigns name the node"},
  {"global_plugin", Group::login, Rule::guards, "", "", kPlugin},
  {"password_file", Group::login, Rule::taken, "auth", "password_file", "the same file, unchanged"},
  {"plugin", Group::login, Rule::guards, "", "", kPlugin},
  {"plugin_load", Group::login, Rule::guards, "", "", kPlugin},
  {"plugin_opt_", Group::login, Rule::needless, "", "", kOfPlugin},
  {"psk_file", Group::login, Rule::other, "listener", "psk_file",
   "the same file, with `psk_format = \"hex\"`"},

  {"accept_protocol_versions", Group::listener, Rule::other, "tenant.default", "MQTT3Enabled",
   "and `MQTT4Enabled`, `MQTT5Enabled`; a listener that takes fewer versions than another is "
   "refused"},
  {"bind_address", Group::listener, Rule::other, "listener", "bind", ""},
  {"bind_interface", Group::listener, Rule::guards, "", "", "name the address of that interface"},
  {"enable_proxy_protocol", Group::listener, Rule::other, "listener", "proxy",
   "only proxies on this machine are trusted until `proxy_from` names yours"},
  {"http_dir", Group::listener, Rule::missing, "", "",
   "let a web server serve the pages ([proxies.md](../guides/proxies.md))"},
  {"listener", Group::listener, Rule::other, "listener", "port", "and `bind` for its address"},
  {"listener_allow_anonymous", Group::listener, Rule::other, "listener", "anonymous",
   "for this listener, in place of `allow_anonymous`"},
  {"listener_auto_id_prefix", Group::listener, Rule::needless, "", "",
   "ids that Skald assigns name the node"},
  {"listener_", Group::listener, Rule::guards, "", "", kUnknown},
  {"max_connections", Group::listener, Rule::other, "tenant.default", "TotalConnections",
   "the sum of all listeners, if each of them has a limit"},
  {"max_qos", Group::listener, Rule::other, "tenant.default", "MaximumQoS",
   "if all listeners have the same"},
  {"max_topic_alias", Group::listener, Rule::other, "mqtt", "topic_alias_maximum",
   "the largest of all listeners"},
  {"max_topic_alias_broker", Group::listener, Rule::other, "mqtt", "topic_alias_maximum_out",
   "the largest of all listeners"},
  {"maximum_qos", Group::listener, Rule::other, "tenant.default", "MaximumQoS",
   "the old name of `max_qos`"},
  {"mount_point", Group::listener, Rule::other, "listener", "mount_point",
   "here it also holds for UNSUBSCRIBE, and inside `$share`"},
  {"plugin_use", Group::listener, Rule::other, "", "", "see `plugin_load`"},
  {"port", Group::listener, Rule::other, "listener", "port", ""},
  {"protocol", Group::listener, Rule::other, "listener", "protocol",
   "`mqtt` is \"tcp\" or \"tls\", `websockets` is \"ws\" or \"wss\"; `http_api` is refused: "
   "Skald's page and API are those of `[admin]` ([api.md](api.md))"},
  {"proxy_protocol_v2_require_tls", Group::listener, Rule::guards, "", "",
   "Skald does not ask the proxy whether the client spoke TLS", 0, kOff},
  {"socket_domain", Group::listener, Rule::other, "listener", "bind",
   "`ipv4`: `0.0.0.0`; `ipv6` without an address: refused, because `::` takes IPv4, too"},
  {"use_username_as_clientid", Group::listener, Rule::guards, "", "",
   "a client id belongs to the user that has its session, see `[auth] foreign_session`", 0, kOff},
  {"websockets_origin", Group::listener, Rule::other, "listener", "origins", ""},

  {"cafile", Group::tls, Rule::other, "listener", "client_ca_file",
   "only with `require_certificate true`"},
  {"capath", Group::tls, Rule::guards, "", "",
   "one file with all authorities as `cafile`: `cat DIRECTORY/*.pem > authorities.pem`"},
  {"certfile", Group::tls, Rule::other, "listener", "certificate_file",
   "with the whole certificate chain, as in `fullchain.pem`"},
  {"ciphers", Group::tls, Rule::guards, "", "", kCiphers, 0, "DEFAULT"},
  {"ciphers_tls1.3", Group::tls, Rule::guards, "", "", kCiphers},
  {"crlfile", Group::tls, Rule::other, "listener", "revoked_file", ""},
  {"dhparamfile", Group::tls, Rule::needless, "", "", "keys are exchanged by elliptic curves"},
  {"disable_client_cert_date_checks", Group::tls, Rule::missing, "", "",
   "an expired certificate lets nobody in; make new ones"},
  {"keyfile", Group::tls, Rule::other, "listener", "key_file", ""},
  {"psk_hint", Group::tls, Rule::other, "listener", "psk_hint",
   "each client of the listener needs a key; refused with `require_certificate` or WebSocket"},
  {"require_certificate", Group::tls, Rule::other, "listener", "client_certificate",
   "`true` is \"required\""},
  {"tls_engine", Group::tls, Rule::guards, "", "", kEngine},
  {"tls_engine_kpass_sha1", Group::tls, Rule::needless, "", "", "see `tls_engine`"},
  {"tls_keyform", Group::tls, Rule::guards, "", "", kEngine, 0, "pem"},
  {"tls_version", Group::tls, Rule::guards, "", "",
   "Skald serves TLS 1.2 and 1.3; a listener for `tlsv1.3` alone is refused", 0, kUpToTls12},
  {"use_identity_as_username", Group::tls, Rule::other, "listener", "user_from",
   "`true` is \"common_name\", or \"psk_identity\" with `psk_hint`"},
  {"use_subject_as_username", Group::tls, Rule::guards, "", "",
   "`use_identity_as_username`: the common name alone", 0, kOff},

  {"address", Group::bridge, Rule::other, "bridge", "addresses", "port 1883 is written out"},
  {"addresses", Group::bridge, Rule::other, "bridge", "addresses",
   "tried in turn, from the first on"},
  {"bridge_alpn", Group::bridge, Rule::missing, "", "",
   "use a port of the other broker that needs no ALPN, usually 8883"},
  {"bridge_attempt_unsubscribe", Group::bridge, Rule::needless, "", "", ""},
  {"bridge_bind_address", Group::bridge, Rule::guards, "", "",
   "Skald cannot keep a bridge to one address of this machine"},
  {"bridge_cafile", Group::bridge, Rule::other, "bridge", "ca_file", "with `tls = true`"},
  {"bridge_capath", Group::bridge, Rule::other, "bridge", "ca_dir", "with `tls = true`"},
  {"bridge_certfile", Group::bridge, Rule::other, "bridge", "certificate_file", ""},
  {"bridge_ciphers", Group::bridge, Rule::guards, "", "", kCiphers, 0, "DEFAULT"},
  {"bridge_ciphers_tls1.3", Group::bridge, Rule::guards, "", "", kCiphers},
  {"bridge_identity", Group::bridge, Rule::other, "bridge", "psk_identity", ""},
  {"bridge_insecure", Group::bridge, Rule::other, "bridge", "check_host", "`true` is `false`"},
  {"bridge_keyfile", Group::bridge, Rule::other, "bridge", "key_file", ""},
  {"bridge_max_packet_size", Group::bridge, Rule::needless, "", "",
   "an MQTT 5 broker tells its limit"},
  {"bridge_max_topic_alias", Group::bridge, Rule::needless, "", "", ""},
  {"bridge_outgoing_retain", Group::bridge, Rule::other, "bridge", "outgoing_retain", ""},
  {"bridge_protocol_version", Group::bridge, Rule::other, "bridge", "protocol",
   "without it the newest that the other broker takes"},
  {"bridge_psk", Group::bridge, Rule::other, "bridge", "psk", "with `tls = true`"},
  {"bridge_receive_maximum", Group::bridge, Rule::other, "bridge", "max_inflight",
   "in both directions; `[mqtt] max_inflight` also limits those to the other broker"},
  {"bridge_reload_type", Group::bridge, Rule::needless, "", "", ""},
  {"bridge_require_ocsp", Group::bridge, Rule::guards, "", "",
   "Skald does not ask whether a certificate has been revoked", 0, kOff},
  {"bridge_session_expiry_interval", Group::bridge, Rule::other, "bridge", "session_expiry_s",
   "at the other broker; 0 is `clean_start = true`"},
  {"bridge_tcp_keepalive", Group::bridge, Rule::needless, "", "", "`keep_alive_s` tests the link"},
  {"bridge_tcp_user_timeout", Group::bridge, Rule::needless, "", "",
   "`keep_alive_s` tests the link"},
  {"bridge_tls_use_os_certs", Group::bridge, Rule::other, "bridge", "tls",
   "beside `bridge_cafile` or `bridge_capath`, only these are trusted"},
  {"bridge_tls_version", Group::bridge, Rule::guards, "", "",
   "Skald speaks TLS 1.2 and 1.3; a bridge for `tlsv1.3` alone is refused", 0, kUpToTls12},
  {"bridge_", Group::bridge, Rule::guards, "", "", kUnknown},
  {"cleansession", Group::bridge, Rule::other, "bridge", "clean_start",
   "messages of this node wait for the link all the same"},
  {"clientid", Group::bridge, Rule::other, "bridge", "client_id", "an old name"},
  {"connection", Group::bridge, Rule::other, "bridge", "name", ""},
  {"idle_timeout", Group::bridge, Rule::needless, "", "", "a bridge stays connected"},
  {"keepalive_interval", Group::bridge, Rule::other, "bridge", "keep_alive_s", ""},
  {"local_cleansession", Group::bridge, Rule::needless, "", "",
   "messages of this node always wait for the link"},
  {"local_clientid", Group::bridge, Rule::needless, "", "", ""},
  {"local_password", Group::bridge, Rule::needless, "", "", "a bridge needs no login at its node"},
  {"local_username", Group::bridge, Rule::needless, "", "", "a bridge needs no login at its node"},
  {"notification_topic", Group::bridge, Rule::other, "bridge", "state_topic", ""},
  {"notifications", Group::bridge, Rule::other, "bridge", "tell_remote",
   "this node always has the state"},
  {"notifications_local_only", Group::bridge, Rule::other, "bridge", "tell_remote",
   "`true` is `false`"},
  {"password", Group::bridge, Rule::other, "bridge", "password", "an old name"},
  {"remote_clientid", Group::bridge, Rule::other, "bridge", "client_id",
   "defaults to the name of the bridge; Mosquitto prefixes the host name"},
  {"remote_password", Group::bridge, Rule::other, "bridge", "password", ""},
  {"remote_username", Group::bridge, Rule::other, "bridge", "user", ""},
  {"restart_timeout", Group::bridge, Rule::other, "bridge", "retry_max_s",
   "the longest pause; the first is about a second"},
  {"round_robin", Group::bridge, Rule::needless, "", "",
   "the next address is tried when one does not answer"},
  {"start_type", Group::bridge, Rule::needless, "", "", "a bridge stays connected"},
  {"threshold", Group::bridge, Rule::needless, "", "", "a bridge stays connected"},
  {"topic", Group::bridge, Rule::other, "bridge", "topics", "the same syntax"},
  {"try_private", Group::bridge, Rule::needless, "", "",
   "Skald tries it, and goes on without it when the other broker refuses"},
  {"username", Group::bridge, Rule::other, "bridge", "user", "an old name"},
};
// clang-format on

/// Name prefixes of the options that were added in Mosquitto 2.0 or 2.1.
constexpr std::string_view kSinceVersion2 =
    "accept_protocol_versions bridge_bind_address bridge_ciphers bridge_max_ "
    "bridge_outgoing_retain bridge_receive_maximum bridge_reload_type "
    "bridge_session_expiry_interval bridge_tcp_ bridge_tls_use_os_certs ciphers_tls1.3 "
    "disable_client_cert_date_checks enable_ global_ listener_ local_cleansession max_qos "
    "max_topic_alias_broker packet_buffer_size plugin proxy_ retain_expiry_interval "
    "websockets_origin";

/// Names the Skald key that replaces the option, as in "`max_inflight` of `[mqtt]`". If there is
/// none, returns a status such as "not needed" or "missing".
std::string place_of(const Option& option) {
  if (!option.key.empty()) {
    return "`" + std::string(option.key) + "` of `" + title_of(option.section) + "`";
  }
  switch (option.rule) {
    case Rule::taken:
    case Rule::other:
      return "taken";
    case Rule::needless:
      return "not needed";
    case Rule::missing:
      return "missing";
    case Rule::guards:
      return "**refused**";
  }
  return {};
}

}  // namespace

std::span<const Option> options() { return kOptions; }

const Option* find_option(std::string_view name) {
  const auto* found = std::find_if(std::begin(kOptions), std::end(kOptions), [&](const Option& o) {
    return o.name == name || (o.name.ends_with('_') && name.starts_with(o.name));
  });
  return found == std::end(kOptions) ? nullptr : found;
}

bool protects(const Option& option, std::string_view value) {
  const std::vector<std::string_view> harmless = words_of(option.harmless);
  return option.rule == Rule::guards &&
         std::find(harmless.begin(), harmless.end(), value) == harmless.end();
}

bool needs_version_2(std::string_view name, std::string_view value) {
  const std::vector<std::string_view> newer = words_of(kSinceVersion2);
  return std::any_of(newer.begin(), newer.end(),
                     [name](std::string_view one) { return name.starts_with(one); }) ||
         (name == "listener" && value == "0") || (name == "protocol" && value == "http_api") ||
         (name == "bridge_protocol_version" && value == "mqttv50");
}

std::string note_of(const Option& option) {
  std::string text(option.note);
  for (std::size_t open = 0; (open = text.find('[', open)) != std::string::npos; ++open) {
    const std::size_t middle = text.find("](", open);
    const std::size_t close = text.find(')', open);
    if (middle == std::string::npos || close < middle) continue;  // not a link, as in `[mqtt]`
    std::string link = text.substr(middle + 2, close - middle - 2);
    link = link.substr(0, link.find('#'));
    // Links are relative to the page that reference() generates.
    text.replace(open, close + 1 - open,
                 link.starts_with("../") ? "docs/" + link.substr(3) : "docs/reference/" + link);
  }
  return text;
}

std::string reference() {
  constexpr std::pair<Group, std::string_view> kTitles[] = {
      {Group::broker, "The broker"},
      {Group::login, "Logins (with `per_listener_settings`: of a listener)"},
      {Group::listener, "Listeners"},
      {Group::tls, "TLS"},
      {Group::bridge, "Bridges"}};
  std::string out;
  for (const auto& [group, title] : kTitles) {
    out.append(out.empty() ? "" : "\n").append("**").append(title).append("**\n\n");
    out.append("| mosquitto.conf | skald.toml | |\n|---|---|---|\n");
    for (const Option& option : kOptions) {
      if (option.group != group) continue;
      out.append("| `").append(option.name).append(option.name.ends_with('_') ? "*` | " : "` | ");
      out.append(place_of(option)).append(" | ").append(option.note).append(" |\n");
    }
  }
  return out;
}

std::string hint(std::string_view name) {
  const Option* option = find_option(name);
  if (option == nullptr) return {};
  if (name == "connection") return "; that is a [[bridge]]";
  // Give no hint for generic names such as `user` or `topic`.
  const bool telling = !option->key.empty() || name.contains('_');
  if (option->group == Group::bridge || !telling) return {};
  const std::string here = place_of(*option);
  std::string text = "; Mosquitto's " + std::string(name) + ": " +
                     (option->key.empty() ? note_of(*option) : "write " + here);
  std::erase(text, '`');
  return text;
}

}  // namespace skald::config::mosquitto
