#include "config/keys.h"

#include <algorithm>

#include "config/base/release.h"
#include "config/key_table.h"
#include "config/limits.h"

namespace skald::config {
namespace {

template <auto kSection, auto kField>
Field in(Options& options, std::size_t) {
  return field_of((options.*kSection).*kField);
}

template <auto kField>
Field in_listener(Options& options, std::size_t listener) {
  return field_of(options.listeners[listener].*kField);
}

using N = NodeOptions;
using M = MqttOptions;
using A = AuthOptions;
using D = AdminOptions;
using C = ClusterOptions;
using S = StoreOptions;
using G = LogOptions;
constexpr auto kNode = &Options::node;
constexpr auto kMqtt = &Options::mqtt;
constexpr auto kAuth = &Options::auth;
constexpr auto kAdmin = &Options::admin;
constexpr auto kCluster = &Options::cluster;
constexpr auto kDist = &Options::dist_store;
constexpr auto kInbox = &Options::inbox_store;
constexpr auto kRetain = &Options::retain_store;
constexpr auto kLog = &Options::log;

constexpr std::int64_t kGiB = std::int64_t{1} << 30;
constexpr std::int64_t kMaxSocketPath = 107;
/// The largest MQTT packet: the maximum Remaining Length plus the fixed header [MQTT-2.1.4].
constexpr std::int64_t kLargestPacket = 268'435'455 + 5;

constexpr std::string_view kForeign[] = {"refuse", "replace"};
constexpr std::string_view kSocketAccess[] = {"everyone", "group"};
constexpr std::string_view kProtocols[] = {"tcp", "tls", "ws", "wss"};
constexpr std::string_view kClientCertificate[] = {"no", "optional", "required"};
constexpr std::string_view kUserFrom[] = {"connect", "common_name", "dns_name",    "email",
                                          "uri",     "fingerprint", "psk_identity"};
constexpr std::string_view kPskFormats[] = {"", "hex", "text"};
constexpr std::string_view kAnonymous[] = {"default", "allow", "always", "unrestricted"};
constexpr std::string_view kNodeRoles[] = {"core", "edge"};
constexpr std::string_view kLevels[] = {"error", "warning", "notice", "info", "debug"};
constexpr std::string_view kFormats[] = {"text", "json"};

// clang-format off
constexpr Key kKeys[] = {
  {"node", "name", in<kNode, &N::name>, 1, 255, "",
   "name of this node in its log and metrics; replaces `{name}` in paths and addresses", {}},
  {"node", "loops", in<kNode, &N::loops>, 0, 1024, "",
   "event loops that serve connections; 0 = one per core", {}},
  {"node", "workers", in<kNode, &N::workers>, 0, 1024, "",
   "threads of the actor scheduler; 0 = half of the cores", {}},
  {"node", "data_dir", in<kNode, &N::data_dir>, 0, kMaxPath, "",
   "directory of this node: identity, log and data; a relative one is in the working directory; "
   "empty = keep everything in memory and start from nothing each time", {}},
  {"node", "founding_level", in<kNode, &N::founding_level>, 0, kLevelNow, "",
   "level of the data formats with which this node begins a new cluster, or new data of its own; "
   "at least 3, or 0 = the newest", {}},
  {"node", "disk_reserve_bytes", in<kNode, &N::disk_reserve_bytes>, 0, 1024 * kGiB, "bytes",
   "free space on the disk of `data_dir` below which the node refuses to store more (0x97); a "
   "ballast file holds a part of it; keep it at 48 MiB or more",
   {}},
  {"node", "queue_memory_bytes", in<kNode, &N::queue_memory_bytes>, 0, 1024 * kGiB, "bytes",
   "memory that tenants share for stored state; connected sessions get as much again, and copies "
   "on their way half of it; 0 = a quarter of the memory that the process may use",
   {}},
  {"node", "role", in<kNode, &N::role>, 0, 0, "",
   "an edge node serves clients, but never votes or stores sessions; the cluster forgets it when "
   "it is gone", kNodeRoles},
  {"node", "zone", in<kNode, &N::zone>, 0, 64, "",
   "zone, rack or room of this node; the voters of each range are spread over the zones; empty = "
   "none", {}},
  {"node", "public_address", in<kNode, &N::public_address>, 0, 259, "",
   "host:port at which clients reach this node directly; `skald ctl rebalance` sends it to v5 "
   "clients as Server Reference; empty = none", {}},
  {"node", "stop_grace_s", in<kNode, &N::stop_grace_s>, 0, 3600, "s",
   "time that a cluster node may take to stop after SIGTERM, while it disconnects its clients "
   "gradually; 0 = disconnect all at once", {}},
  {"node", "watch_files", in<kNode, &N::watch_files>, 0, 1, "",
   "reload when the configuration file, or a file that it names, changes", {}},
  {"node", "rebuilds_per_day", in<kNode, &N::rebuilds_per_day>, 0, 86'400, "",
   "how often a damaged node of a cluster may empty its data directory by itself; 0 = never", {}},

  {"listener", "bind", in_listener<&Listener::bind>, 1, kMaxSocketPath, "",
   "IPv4 or IPv6 address; `0.0.0.0` or `::` for all; `localhost`: 127.0.0.1 and, if there is, ::1; "
   "a path that begins with `/`: a unix socket", {}, kReload},
  {"listener", "port", in_listener<&Listener::port>, 0, 65535, "",
   "TCP port; 0 = any free port, which the log names", {}, kReload},
  {"listener", "backlog", in_listener<&Listener::backlog>, 1, 65535, "",
   "connections that may wait to be accepted", {}, kReload},
  {"listener", "socket_access", in_listener<&Listener::socket_access>, 0, 0, "",
   "users of this machine that may connect to a unix socket: all (mode 0666), or the node's user "
   "and the group of the socket (0660)", kSocketAccess, kReload},
  {"listener", "protocol", in_listener<&Listener::protocol>, 0, 0, "",
   "plain TCP, TLS, WebSocket, or WebSocket over TLS", kProtocols, kReload},
  {"listener", "proxy", in_listener<&Listener::proxy>, 0, 1, "",
   "each connection begins with a PROXY header (version 1 or 2) that names the client's address",
   {}, kReload},
  {"listener", "forwarded_for", in_listener<&Listener::forwarded_for>, 0, 1, "",
   "take the client's address from the last entry of X-Forwarded-For, as set by an HTTP proxy in "
   "front of this WebSocket listener", {}, kReload},
  {"listener", "proxy_from", in_listener<&Listener::proxy_from>, 0, 4096, "",
   "networks of the trusted proxies for `proxy` and `forwarded_for`; with `proxy`, connections "
   "from elsewhere are refused", {}, kReload},
  {"listener", "certificate_file", in_listener<&Listener::certificate_file>, 0, kMaxPath, "",
   "PEM file with the server's certificate chain; reloaded on SIGHUP", {}, kReload},
  {"listener", "key_file", in_listener<&Listener::key_file>, 0, kMaxPath, "",
   "PEM file of the private key; empty = in `certificate_file`", {}, kReload},
  {"listener", "client_certificate", in_listener<&Listener::client_certificate>, 0, 0, "",
   "whether clients present a certificate signed by an authority in `client_ca_file`",
   kClientCertificate, kReload},
  {"listener", "client_ca_file", in_listener<&Listener::client_ca_file>, 0, kMaxPath, "",
   "PEM file of the authorities that sign clients' certificates; SIGHUP reloads it and disconnects "
   "the clients of those that have left it", {}, kReload},
  {"listener", "revoked_file", in_listener<&Listener::revoked_file>, 0, kMaxPath, "",
   "PEM file with revocation lists for client certificates; SIGHUP reloads it and disconnects "
   "revoked clients; empty = none", {}, kReload},
  {"listener", "psk_file", in_listener<&Listener::psk_file>, 0, kMaxPath, "",
   "file with pre-shared keys, one `identity:key` a line; each client must then use one; a reload "
   "disconnects the clients whose keys have left it; empty = none", {}, kReload},
  {"listener", "psk_format", in_listener<&Listener::psk_format>, 0, 0, "",
   "how `psk_file` writes its keys: in hex, as Mosquitto does, or as text, as EMQX and VerneMQ do; "
   "`psk_file` needs it", kPskFormats, kReload},
  {"listener", "psk_hint", in_listener<&Listener::psk_hint>, 0, 255, "",
   "identity hint that TLS 1.2 sends to clients; empty = none", {}, kReload},
  {"listener", "user_from", in_listener<&Listener::user_from>, 0, 0, "",
   "source of the user name: CONNECT, or the client's certificate (its most specific common name, "
   "or the first subject alternative name of the chosen kind); `fingerprint` admits only the "
   "certificates of stored users, and needs no `client_ca_file`; `psk_identity` is the name of the "
   "client's pre-shared key; a certificate or key replaces the password", kUserFrom, kReload},
  {"listener", "cut_user_names", in_listener<&Listener::cut_user_names>, 0, 1, "",
   "ignore a user name from its first `?` on, where AWS's SDKs append their version", {}, kReload},
  {"listener", "access_tokens", in_listener<&Listener::access_tokens>, 0, 1, "",
   "a user name without a password is the access token of a stored user, as in ThingsBoard",
   {}, kReload},
  {"listener", "anonymous", in_listener<&Listener::anonymous>, 0, 0, "",
   "whether this listener accepts clients without a user name; by default `mqtt.allow_anonymous` "
   "decides; \"always\" treats every client as anonymous, whatever name it sends; \"unrestricted\" "
   "also grants all permissions in the default tenant",
   kAnonymous, kReload},
  {"listener", "default_role", in_listener<&Listener::default_role>, 0, 1024, "",
   "roles, separated by commas, of this listener's clients that have no rules of their own; empty "
   "= as `[auth]` says", {}, kReload},
  {"listener", "tenant", in_listener<&Listener::tenant>, 0, 64, "",
   "the only tenant whose clients this listener admits; a token of that tenant may register "
   "certificates for it; empty = all tenants", {}, kReload},
  {"listener", "path", in_listener<&Listener::path>, 0, 1024, "",
   "the only path that WebSocket clients may ask for, as `/mqtt`; empty = any", {}, kReload},
  {"listener", "origins", in_listener<&Listener::origins>, 0, 4096, "",
   "web sites whose pages may connect, as `https://example.org`, separated by spaces; empty = any",
   {}, kReload},
  {"listener", "mount_point", in_listener<&Listener::mount_point>, 0, 1024, "",
   "text in front of all topics and filters of this listener's clients, such as `plant1/`; they "
   "do not see it, and cannot leave it; it may have `${username}` and `${clientid}`; empty = none",
   {}, kReload},
  {"listener", "auto_subscribe", in_listener<&Listener::auto_subscribe>, 0, 32, "FILTER",
   "filters to which each client is subscribed when it connects, such as "
   "`cmd/${clientid}/# qos=1 retain_handling=1`", {}, kReload},

  {"mqtt", "allow_anonymous", in<kMqtt, &M::allow_anonymous>, 0, 1, "",
   "accept clients without a user name from other machines, too", {}, kReload},
  {"mqtt", "connect_timeout_ms", in<kMqtt, &M::connect_timeout_ms>, 100, 600'000, "ms",
   "time after which a connection without a complete CONNECT is closed", {}},
  {"mqtt", "max_keep_alive_s", in<kMqtt, &M::max_keep_alive_s>, 0, 65535, "s",
   "longest keep-alive that a v5 client may use; 0 = no maximum", {}, kReload},
  {"mqtt", "server_keep_alive_s", in<kMqtt, &M::server_keep_alive_s>, 0, 65535, "s",
   "keep-alive that every v5 client must use; 0 = the client decides", {}, kReload},
  {"mqtt", "max_packet_size", in<kMqtt, &M::max_packet_size>, 256, kLargestPacket, "bytes",
   "largest packet that a client may send", {}, kReload},
  {"mqtt", "max_client_id_length", in<kMqtt, &M::max_client_id_length>, 23, 65535, "bytes",
   "longest client id", {}, kReload},
  {"mqtt", "max_topic_length", in<kMqtt, &M::max_topic_length>, 1, 65535, "bytes",
   "longest topic name or filter", {}, kReload},
  {"mqtt", "max_topic_levels", in<kMqtt, &M::max_topic_levels>, 1, kMaxTopicLevels, "",
   "most levels in a topic name or filter", {}, kReload},
  {"mqtt", "receive_maximum", in<kMqtt, &M::receive_maximum>, 1, 65535, "",
   "QoS 1 and 2 messages that a client may have in flight to the broker", {}, kReload},
  {"mqtt", "max_inflight", in<kMqtt, &M::max_inflight>, 20, 65535, "",
   "QoS 1 and 2 messages in flight to a client; a v5 client may ask for fewer", {}, kReload},
  {"mqtt", "topic_alias_maximum", in<kMqtt, &M::topic_alias_maximum>, 0, 65535, "",
   "topic aliases that a client may use; 0 = none", {}, kReload},
  {"mqtt", "topic_alias_maximum_out", in<kMqtt, &M::topic_alias_maximum_out>, 0, 65535, "",
   "topic aliases that the broker uses towards a client that allows them; 0 = none", {}, kReload},
  {"mqtt", "max_queued_messages", in<kMqtt, &M::max_queued_messages>, 0, 10'000'000, "",
   "messages that may wait for one session; further ones are dropped and counted; 0 = no limit",
   {}, kReload},
  {"mqtt", "max_queued_bytes", in<kMqtt, &M::max_queued_bytes>, 0, 64 * kGiB, "bytes",
   "bytes of QoS 1 and 2 that may wait for one session, and as many of QoS 0; further messages "
   "are dropped and counted; 0 = 64 MiB in memory, and on disk the session's share, at which "
   "publishes are refused", {}, kReload},
  {"mqtt", "max_group_bytes", in<kMqtt, &M::max_group_bytes>, 0, 8 * kGiB, "bytes",
   "bytes that may wait for one shared group; further messages are dropped and counted; 0 = the "
   "group's share, at which publishes are refused", {}, kReload},
  {"mqtt", "v3_session_expiry_s", in<kMqtt, &M::v3_session_expiry_s>, -1, 4'294'967'295, "s",
   "session expiry for MQTT 3 clients, which cannot set their own; 0 = never; -1 = 60 days, but "
   "not while messages wait for the client",
   {}, kReload},
  {"mqtt", "set_aside_after", in<kMqtt, &M::set_aside_after>, 0, 1'000'000, "",
   "drop a message of a persistent session after this many connections (at least 3) have ended "
   "without acknowledging it; 0 = never",
   {}, kReload},
  {"mqtt", "acknowledge_denied", in<kMqtt, &M::acknowledge_denied>, 0, 0, "",
   "acknowledge and drop a denied MQTT 3 publish of QoS 1 or 2, as Mosquitto does; false = close "
   "the connection without an ack, from level 5 on",
   {}, kReload},
  {"mqtt", "max_filters_per_subscribe", in<kMqtt, &M::max_filters_per_subscribe>, 1, 65535, "",
   "topic filters in one SUBSCRIBE or UNSUBSCRIBE", {}, kReload},
  {"mqtt", "max_subscriptions", in<kMqtt, &M::max_subscriptions>, 1, 10'000'000, "",
   "subscriptions of one session", {}, kReload},
  {"mqtt", "write_buffer_high", in<kMqtt, &M::write_buffer_high>, 4096, kGiB, "bytes",
   "unsent bytes of a connection above which its messages wait in its queue", {}, kReload},
  {"mqtt", "write_buffer_low", in<kMqtt, &M::write_buffer_low>, 0, kGiB, "bytes",
   "unsent bytes of a connection above which publishers wait for its QoS 0; below it, the queue "
   "is sent", {}, kReload},
  {"mqtt", "publisher_credit", in<kMqtt, &M::publisher_credit>, 4096, kGiB, "bytes",
   "undelivered bytes of one publisher above which the broker stops reading from it", {}},
  {"mqtt", "slow_receiver_timeout_ms", in<kMqtt, &M::slow_receiver_timeout_ms>, -1, 600'000, "ms",
   "how long publishers wait for one slow receiver; after that, QoS 0 to it is dropped; -1 = 5 s "
   "for QoS 1 and 2, and for QoS 0 one second in 50 over all receivers, with drops after 10 s", {}},
  {"mqtt", "response_information", in<kMqtt, &M::response_information>, 0, 1024, "",
   "prefix of the Response Information that a v5 client can request; its client id is appended; "
   "empty = none", {}},
  {"mqtt", "retain_available", in<kMqtt, &M::retain_available>, 0, 1, "",
   "allow retained messages", {}, kReload},
  {"mqtt", "max_retained_messages", in<kMqtt, &M::max_retained_messages>, 1, 1'000'000'000, "",
   "retained messages of one tenant; further ones are refused with 0x97", {}},
  {"mqtt", "max_retained_bytes", in<kMqtt, &M::max_retained_bytes>, 1024, 1024 * kGiB, "bytes",
   "size of the retained messages of one tenant, with topics and properties; beyond it, 0x97",
   {}},
  {"mqtt", "wildcard_subscription_available", in<kMqtt, &M::wildcard_subscription_available>, 0, 1,
   "",
   "allow `+` and `#` in subscriptions", {}, kReload},
  {"mqtt", "shared_subscription_available", in<kMqtt, &M::shared_subscription_available>, 0, 1, "",
   "allow shared subscriptions (`$share/`, `$oshare/`, `$queue/`)", {}, kReload},

  {"auth", "password_file", in<kAuth, &A::password_file>, 0, kMaxPath, "",
   "file with users in Mosquitto's format, in addition to the [[user]] tables; empty = none",
   {}, kReload},
  {"auth", "acl_file", in<kAuth, &A::acl_file>, 0, kMaxPath, "",
   "file with permissions in Mosquitto's format, for users without permissions in their table; "
   "empty = none", {}, kReload},
  {"auth", "default_role", in<kAuth, &A::default_role>, 0, 1024, "",
   "roles, separated by commas, of clients that have no rules of their own; `all` and `none` are "
   "built in; empty = `all`, or `none` if there is an `acl_file`", {}, kReload},
  {"auth", "anonymous_role", in<kAuth, &A::anonymous_role>, 0, 1024, "",
   "default roles of anonymous clients; empty = `default_role`", {}, kReload},
  {"auth", "token_role", in<kAuth, &A::token_role>, 0, 1024, "",
   "default roles of clients with a JSON Web Token; empty = `default_role`", {}, kReload},
  {"auth", "http_role", in<kAuth, &A::http_role>, 0, 1024, "",
   "default roles of clients that `http_url` admits; empty = `default_role`", {}, kReload},
  {"auth", "max_failures_user", in<kAuth, &A::max_failures_user>, 0, 1'000'000, "",
   "failed logins with one user name before further attempts are delayed; one failure is forgiven "
   "every 10 s; 0 = no limit", {}, kReload},
  {"auth", "max_failures_address", in<kAuth, &A::max_failures_address>, 0, 1'000'000, "",
   "failed logins from one address (one /64 for IPv6) and tenant before further attempts are "
   "delayed; users who recently logged in from that address are not affected by others' failures; "
   "0 = no limit", {}, kReload},
  {"auth", "hash_threads", in<kAuth, &A::hash_threads>, 0, 64, "",
   "threads that verify passwords; 0 = half of the cores", {}},
  {"auth", "hash_queue", in<kAuth, &A::hash_queue>, 1, 1'000'000, "",
   "clients that may wait for their password to be verified; further ones are tried again each "
   "second for 5 s, then closed", {}, kReload},
  {"auth", "remember_logins_s", in<kAuth, &A::remember_logins_s>, 0, 31'536'000, "s",
   "how long after its last use a verified password is recognised without the slow check; 0 = "
   "never", {}, kReload},
  {"auth", "foreign_session", in<kAuth, &A::foreign_session>, 0, 0, "",
   "when a client connects with a client id whose session belongs to another user of the tenant: "
   "\"refuse\" it (0x87), even with a clean start, or \"replace\" the session and drop its queue",
   kForeign, kReload},
  {"auth", "token_file", in<kAuth, &A::token_file>, 0, kMaxPath, "",
   "keys for verifying JSON Web Tokens, which clients send as their password: public keys or "
   "certificates in PEM, a JWK set, or a secret; reloaded on SIGHUP; empty = none",
   {}, kReload},
  {"auth", "token_jwks_url", in<kAuth, &A::token_jwks_url>, 0, 4096, "",
   "address of the issuer's JWK set, beside or in place of `token_file`; fetched every 5 minutes, "
   "at SIGHUP, and when a token names an unknown key; empty = none", {}, kReload, Secret::in_url},
  {"auth", "token_issuer", in<kAuth, &A::token_issuer>, 0, 1024, "",
   "required issuer (`iss`) of tokens; empty = any", {}, kReload},
  {"auth", "token_audience", in<kAuth, &A::token_audience>, 0, 1024, "",
   "required audience (`aud`) of tokens; empty = they must have none", {}, kReload},
  {"auth", "token_any_audience", in<kAuth, &A::token_any_audience>, 0, 1, "",
   "without `token_audience`, accept tokens that were issued for any service", {}, kReload},
  {"auth", "token_user", in<kAuth, &A::token_user>, 1, 255, "",
   "claim with the name of the user", {}, kReload},
  {"auth", "token_tenant", in<kAuth, &A::token_tenant>, 1, 255, "",
   "claim with the name of the tenant; a token without it gets the tenant of the known user with "
   "that name, or the default tenant", {}, kReload},
  {"auth", "http_url", in<kAuth, &A::http_url>, 0, 4096, "",
   "HTTP service that is asked about each CONNECT, in the format of EMQX 5; empty = none",
   {}, kReload, Secret::in_url},
  {"auth", "http_rights_url", in<kAuth, &A::http_rights_url>, 0, 4096, "",
   "HTTP service that is asked about each topic that a client publishes or subscribes to, in the "
   "format of EMQX 5; empty = none", {}, kReload, Secret::in_url},
  {"auth", "http_headers", in<kAuth, &A::http_headers>, 0, 16, "Name: value",
   "headers sent to the HTTP services, such as an API key",
   {}, kReload, Secret::in_header},
  {"auth", "http_null_is_absent", in<kAuth, &A::http_null_is_absent>, 0, 1, "",
   "take a null `expire_at`, `acl` or `client_attrs` from `http_url` as absent; a null tenant is "
   "refused all the same", {}, kReload},
  {"auth", "http_ca_file", in<kAuth, &A::http_ca_file>, 0, kMaxPath, "",
   "the only CA certificates (PEM) that are trusted for the HTTP services, `token_jwks_url` and "
   "`admin.login_jwks_url`; empty = the system's trust store", {}, kReload},
  {"auth", "http_timeout_ms", in<kAuth, &A::http_timeout_ms>, 10, 60'000, "ms",
   "timeout for the HTTP services; a request that times out grants nothing", {}, kReload},
  {"auth", "http_requests", in<kAuth, &A::http_requests>, 1, 1024, "",
   "limit of concurrent requests, separately for logins, topics and renewals; further ones wait",
   {}, kReload},
  {"auth", "http_remember_s", in<kAuth, &A::http_remember_s>, 0, 86'400, "s",
   "how long answers are cached; 0 = logins are not cached, and answers about topics for one "
   "second", {}, kReload},
  {"auth", "sql_url", in<kAuth, &A::sql_url>, 0, 4096, "",
   "database with logins or rights: `postgresql://USER@HOST/NAME`, `mysql://USER@HOST/NAME` or "
   "`sqlite:///PATH`; empty = none", {}, kReload, Secret::in_url},
  {"auth", "sql_password_file", in<kAuth, &A::sql_password_file>, 0, kMaxPath, "",
   "file with the password for the database; empty = the one in `sql_url`", {}, kReload},
  {"auth", "sql_ca_file", in<kAuth, &A::sql_ca_file>, 0, kMaxPath, "",
   "CA certificates (PEM); if set, the database must use TLS, and prove its host name", {},
   kReload},
  {"auth", "sql_login", in<kAuth, &A::sql_login>, 0, 65'535, "",
   "query for a user's `password_hash`, with the placeholders `${username}`, `${clientid}`, "
   "`${password}` and `${peerhost}`; empty = the database admits nobody", {}, kReload},
  {"auth", "sql_rights", in<kAuth, &A::sql_rights>, 0, 65'535, "",
   "query for the rights of each client that has no rules of its own; empty = none", {}, kReload},
  {"auth", "sql_superuser", in<kAuth, &A::sql_superuser>, 0, 65'535, "",
   "query that returns a number above 0 for a user who may do everything; empty = none", {},
   kReload},
  {"auth", "sql_hash", in<kAuth, &A::sql_hash>, 0, 64, "",
   "meaning of stored passwords that do not name their algorithm: `salted`, `unsalted`, "
   "`pbkdf2:DIGEST:ITERATIONS` or `plain`; empty = `salted`", {}, kReload},
  {"auth", "sql_role", in<kAuth, &A::sql_role>, 0, 1024, "",
   "roles that decide the topics which no row of the database decides; empty = `none` if the "
   "database has rights, or else `default_role`", {}, kReload},
  {"auth", "sql_connections", in<kAuth, &A::sql_connections>, 1, 64, "",
   "connections to the database, each with a thread; further logins wait", {}},
  {"auth", "sql_timeout_ms", in<kAuth, &A::sql_timeout_ms>, 100, 4000, "ms",
   "time for connecting, and for the queries of one client; after it, the client is tried again",
   {}, kReload},
  {"auth", "sql_refresh_s", in<kAuth, &A::sql_refresh_s>, 1, 86'400, "s",
   "how often the rows of each connected client are read again", {}, kReload},

  {"admin", "bind", in<kAdmin, &D::bind>, 1, 64, "",
   "address of the HTTP endpoint; `/livez` and `/readyz` need no token", {}},
  {"admin", "port", in<kAdmin, &D::port>, 0, 65535, "",
   "TCP port of the page for operators, its API, `/metrics`, `/livez` and `/readyz`; 0 = no HTTP "
   "endpoint", {}},
  {"admin", "certificate_file", in<kAdmin, &D::certificate_file>, 0, kMaxPath, "",
   "PEM file with the server's certificate chain; enables HTTPS and limits plain HTTP to local "
   "clients; reloaded on SIGHUP", {}},
  {"admin", "key_file", in<kAdmin, &D::key_file>, 0, kMaxPath, "",
   "PEM file of the private key; empty = in `certificate_file`", {}},
  {"admin", "tokens", in<kAdmin, &D::tokens>, 0, 100, "NAME ROLE HASH",
   "tokens for the page and the API, as printed by `skald token`; ROLE is read, watch, operate, "
   "publish or send; `tenant=TENANT`, `expires=SECONDS` and `topics=FILTERS` may follow", {},
   kReload},
  {"admin", "login_issuer", in<kAdmin, &D::login_issuer>, 0, 1024, "",
   "issuer (`iss`) of the JSON Web Tokens with which a proxy logs operators in; empty = none", {},
   kReload},
  {"admin", "login_audience", in<kAdmin, &D::login_audience>, 0, 1024, "",
   "their audience (`aud`), which must not be that of devices", {}, kReload},
  {"admin", "login_key_file", in<kAdmin, &D::login_key_file>, 0, kMaxPath, "",
   "the issuer's keys, in the formats of `auth.token_file`", {}, kReload},
  {"admin", "login_jwks_url", in<kAdmin, &D::login_jwks_url>, 0, 4096, "",
   "address of the issuer's JWK set, like `auth.token_jwks_url`", {}, kReload, Secret::in_url},
  {"admin", "login_header", in<kAdmin, &D::login_header>, 1, 255, "",
   "header in which the proxy sends the token", {}, kReload},
  {"admin", "login_user", in<kAdmin, &D::login_user>, 1, 255, "",
   "claim with the person's name for the journal, such as `email`", {}, kReload},
  {"admin", "login_role", in<kAdmin, &D::login_role>, 1, 255, "",
   "claim with the role read, watch or operate; of a list, the highest counts", {}, kReload},
  {"admin", "login_groups", in<kAdmin, &D::login_groups>, 0, 100, "ROLE GROUP",
   "if set, that claim has groups instead, and these give the roles", {}, kReload},
  {"admin", "login_tenant", in<kAdmin, &D::login_tenant>, 1, 255, "",
   "claim that confines the person to a tenant, if it is present", {}, kReload},
  {"admin", "origins", in<kAdmin, &D::origins>, 0, 100, "https://host:port",
   "web sites whose pages may call the API with a token (CORS); empty = none", {}, kReload},
  {"admin", "public_metrics", in<kAdmin, &D::public_metrics>, 0, 1, "",
   "`/metrics` needs no token; if false, it needs one that may read all tenants; if unset, it "
   "needs one as soon as there are two tenants", {}},
  {"admin", "trusted_network", in<kAdmin, &D::trusted_network>, 0, 1, "",
   "without `certificate_file`, take tokens and logins from other machines, in clear text", {}},
  {"admin", "sys_interval_s", in<kAdmin, &D::sys_interval_s>, 0, 3600, "s",
   "how often `$SYS/broker/...` topics are updated; 0 = no such topics", {}},
  {"admin", "tenant", in<kAdmin, &D::tenant>, 0, 64, "",
   "tenant of the operators: its clients see the stats of all tenants in `$SYS/broker/...`; "
   "empty = none", {}},
  {"admin", "story_bytes", in<kAdmin, &D::story_bytes>, 0, 16 * kGiB, "bytes",
   "memory for the ended and refused connections that `skald ctl client` shows; 0 = none", {}},

  {"backup", "directory", in<&Options::backup, &BackupOptions::directory>, 0, kMaxPath, "",
   "directory into which this node writes backups of the whole cluster; empty = none", {}, kReload},
  {"backup", "interval_s", in<&Options::backup, &BackupOptions::interval_s>, 1, 31 * 86'400, "s",
   "time from one backup to the next", {}, kReload},
  {"backup", "at", in<&Options::backup, &BackupOptions::at>, 0, 5, "",
   "time of day in UTC, as HH:MM, from which the intervals count", {}, kReload},
  {"backup", "keep", in<&Options::backup, &BackupOptions::keep>, 1, 10'000, "",
   "number of backups to keep; older ones are deleted when a new one is verified", {}, kReload},
  {"backup", "rate", in<&Options::backup, &BackupOptions::rate>, 1, 10'000, "MB/s",
   "speed limit of a backup", {}, kReload},
  {"backup", "command", in<&Options::backup, &BackupOptions::command>, 0, kMaxPath, "",
   "shell command that runs after each verified backup, with the file as `$1`; empty = none",
   {}, kReload, Secret::whole},
  {"backup", "command_timeout_s", in<&Options::backup, &BackupOptions::command_timeout_s>, 1,
   86'400, "s", "time after which `command` is killed, and counts as failed", {}, kReload},
  {"backup", "paused", in<&Options::backup, &BackupOptions::paused>, 0, 1, "",
   "make no backups for now", {}, kReload},

  {"cluster", "env", in<kCluster, &C::env>, 1, 32, "",
   "name of the environment, such as Prod or Test; nodes of different environments never form one "
   "cluster", {}},
  {"cluster", "host", in<kCluster, &C::host>, 1, 253, "",
   "address or DNS name at which the other nodes reach this one", {}},
  {"cluster", "bind", in<kCluster, &C::bind>, 0, 253, "",
   "address that listens for the other nodes; empty = the address of `host`", {}},
  {"cluster", "port", in<kCluster, &C::port>, 0, 65535, "",
   "TCP port for the other nodes; 0 = this node stays alone, in a cluster of one", {}},
  {"cluster", "domain_name", in<kCluster, &C::domain_name>, 0, 253, "",
   "DNS name whose addresses are nodes of the cluster; all use the same port as this one", {}},
  {"cluster", "seed_endpoints", in<kCluster, &C::seed_endpoints>, 0, 64, "host:port",
   "some nodes of the cluster; write the same list on each of them; the first node founds the "
   "cluster", {}},
  {"cluster", "bootstrap", in<kCluster, &C::bootstrap>, 0, 1, "",
   "this node founds the cluster unless an existing one contacts it within 10 s; set it on one "
   "node only", {}},
  {"cluster", "certificate_file", in<kCluster, &C::certificate_file>, 0, kMaxPath, "",
   "certificate of this node, made by `skald cert`; with it, nodes talk TLS and admit only nodes "
   "that have one, too", {}, Needs::reload_within_tls},
  {"cluster", "key_file", in<kCluster, &C::key_file>, 0, kMaxPath, "",
   "private key of `certificate_file`", {}, Needs::reload_within_tls},
  {"cluster", "authority_file", in<kCluster, &C::authority_file>, 0, kMaxPath, "",
   "certificate of the authority that signs the certificates of the cluster's nodes",
   {}, Needs::reload_within_tls},
  {"cluster", "revoked_file", in<kCluster, &C::revoked_file>, 0, kMaxPath, "",
   "PEM file of the authority's revocation lists, made by `skald cert`; SIGHUP reloads it and "
   "disconnects revoked nodes; empty = none", {}, Needs::reload_within_tls},
  {"cluster", "trusted_network", in<kCluster, &C::trusted_network>, 0, 1, "",
   "declares that only the cluster's nodes can reach `port`, which allows listening beyond "
   "loopback without TLS", {}},
  {"cluster", "leader_zone", in<kCluster, &C::leader_zone>, 0, 64, "",
   "the `[node] zone` whose nodes lead the ranges while they can; the same on all nodes; empty = "
   "any", {}},
  {"cluster", "time_scale", in<kCluster, &C::time_scale>, 1, 20, "",
   "multiplies every timeout between nodes, for distant regions and throttled containers; the "
   "same on all nodes, and changed only while all are stopped", {}},
  {"cluster", "balancer_libraries", in<kCluster, &C::balancer_libraries>, 0, 8, "path",
   "shared libraries with balancers of your own; see balancers/skald_balancer.h", {}},

  {"store", "commit_interval_ms", in<&Options::store, &AllStoresOptions::commit_interval_ms>, 0, 50,
   "ms", "under load, the messages of this long share one commit, which saves CPU and disk writes "
   "and delays them by about half as much; the same on all nodes; 0 = commit at once", {}},
  {"store.dist", "voter_count", in<kDist, &S::voter_count>, 0, 7, "",
   "voting copies of the subscriptions, an odd number; 0 = 1 below three nodes, 3 from three, 5 "
   "from five. All counts belong to the cluster: its founder's file gives the first value, and "
   "`skald ctl tune` changes it", {}},
  {"store.dist", "learner_count", in<kDist, &S::learner_count>, -1, -1, "each node needs a copy",
   "copies of the subscriptions without a vote; -1 = on all other nodes", {}},
  {"store.inbox", "voter_count", in<kInbox, &S::voter_count>, 0, 7, "",
   "voting copies of persistent sessions and their queues; 0 = 1 below three nodes, otherwise 3",
   {}},
  {"store.inbox", "learner_count", in<kInbox, &S::learner_count>, -1, 1000, "",
   "copies of persistent sessions without a vote; -1 = on all other nodes", {}},
  {"store.inbox", "hold_replicas", in<kInbox, &S::hold_replicas>, 0, 0, "",
   "false: this node keeps no copies of sessions, if at least three other nodes do; its clients "
   "are served all the same", {}},
  {"store.retain", "voter_count", in<kRetain, &S::voter_count>, 0, 7, "",
   "voting copies of retained messages; 0 as for `store.dist`", {}},
  {"store.retain", "learner_count", in<kRetain, &S::learner_count>, -1, -1,
   "each node needs a copy",
   "copies of retained messages without a vote; -1 = on all other nodes", {}},

  {"store.dist.balancer.replica_cnt", "enabled", in<kDist, &S::replica_cnt>, 0, 1, "",
   "keeps the configured number of voters and learners, and replaces dead ones", {}},
  {"store.dist.balancer.range_leader", "enabled", in<kDist, &S::range_leader>, 0, 1, "",
   "spreads the leaders over the nodes; has no effect here, because subscriptions have a single "
   "range",
   {}},
  {"store.dist.balancer.unreachable_replica_removal", "enabled",
   in<kDist, &S::unreachable_replica_removal>, 0, 1, "",
   "replaces replicas that are assigned to a live node but missing there", {}},
  {"store.inbox.balancer.replica_cnt", "enabled", in<kInbox, &S::replica_cnt>, 0, 1, "",
   "as for `store.dist`", {}},
  {"store.inbox.balancer.replica_cnt", "max_difference", in<kInbox, &S::difference_max>, 1, 1000,
   "", "move replicas while two nodes differ by more than this many; 1000 never evens out", {}},
  {"store.inbox.balancer.range_leader", "enabled", in<kInbox, &S::range_leader>, 0, 1, "",
   "places the leaders of the ranges of persistent sessions: on one node while the load is light, "
   "and spread over the nodes otherwise", {}},
  {"store.inbox.balancer.range_leader", "spread_mib_per_second", in<kInbox, &S::spread_mib_per_s>,
   0, 100'000, "",
   "spread the leaders when a node's inbox log grows this fast, and gather them below half of it. "
   "0 always spreads them, which costs more CPU", {}},
  {"store.inbox.balancer.range_leader", "spread_operations_per_second",
   in<kInbox, &S::spread_operations_per_s>, 0, 100'000'000, "",
   "likewise, for the operations of all ranges together", {}},
  {"store.inbox.balancer.unreachable_replica_removal", "enabled",
   in<kInbox, &S::unreachable_replica_removal>, 0, 1, "",
   "as for `store.dist`", {}},
  {"store.inbox.balancer.range_split", "enabled", in<kInbox, &S::range_split>, 0, 1, "",
   "halves a range that is too busy or too large, and keeps two ranges for each node", {}},
  {"store.inbox.balancer.range_split", "max_commands_per_second",
   in<kInbox, &S::split_operations_per_s>, 1, 10'000'000, "",
   "split a range above this rate of operations: each message, ack or login counts, however they "
   "are batched", {}},
  {"store.inbox.balancer.range_split", "max_mib_per_second", in<kInbox, &S::split_mib_per_s>, 1,
   100'000, "", "likewise", {}},
  {"store.inbox.balancer.range_split", "max_stored_mib", in<kInbox, &S::split_stored_mib>, 1,
   1'000'000, "",
   "split a range above this size on disk, unless one half would get nearly all of the data", {}},
  {"store.inbox.balancer.range_split", "max_ranges", in<kInbox, &S::ranges_max>, 8, 256, "",
   "stop splitting at this number of ranges", {}},
  {"store.retain.balancer.replica_cnt", "enabled", in<kRetain, &S::replica_cnt>, 0, 1, "",
   "as for `store.dist`", {}},
  {"store.retain.balancer.range_leader", "enabled", in<kRetain, &S::range_leader>, 0, 1, "",
   "as for `store.dist`", {}},
  {"store.retain.balancer.unreachable_replica_removal", "enabled",
   in<kRetain, &S::unreachable_replica_removal>, 0, 1, "",
   "as for `store.dist`", {}},

  {"log", "level", in<kLog, &G::level>, 0, 0, "",
   "least important level that is written", kLevels, kReload},
  {"log", "format", in<kLog, &G::format>, 0, 0, "",
   "one line of text, or one JSON object, for each message", kFormats},
  {"log", "file", in<kLog, &G::file>, 0, kMaxPath, "",
   "file that the log is written to; empty = standard error", {}},
};
// clang-format on

}  // namespace

std::span<const Key> keys() {
  static const std::vector<Key> all = [] {
    std::vector<Key> joined(std::begin(kKeys), std::end(kKeys));
    const auto log = std::ranges::find(joined, std::string_view("log"), &Key::section);
    joined.insert(log, keys_of_named_sections().begin(), keys_of_named_sections().end());
    return joined;
  }();
  return all;
}

const Key* find_key(std::string_view section, std::string_view name) {
  for (const Key& key : keys()) {
    if (key.section == section && key.name == name) return &key;
  }
  return nullptr;
}

bool is_section(std::string_view section) {
  return std::ranges::count(keys(), section, &Key::section) > 0;
}

bool is_repeated(std::string_view section) {
  return section == kListenerSection || section == kBridgeSection || section == kQueueSection ||
         section == kStreamSection || section == kSinkSection || section == kRoleSection ||
         section == kSecretSection;
}

std::size_t count_of(const Options& options, std::string_view section) {
  std::size_t count = section == kListenerSection ? options.listeners.size() : 1;
  each_named_section(options, [&](std::string_view name, const auto& tables) {
    if (name == section) count = tables.size();
  });
  return count;
}

}  // namespace skald::config
