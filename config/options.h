// Everything that an operator can set, as plain values with their defaults.
//
// Each key is a field here and a row in config/keys.cc. Parsing, validation, `--print-config`, the
// environment override and docs/reference/configuration.md are derived from that row. Options that
// config::load returns are within the limits of the rows and consistent with each other.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/queue_settings.h"
#include "config/tenant_settings.h"

namespace skald::config {

enum class NodeRole : std::uint8_t { core, edge };

/// load() puts this into a `node.data_dir` that nobody has set.
inline constexpr const char* kDefaultDataDir = "{name}.data";

/// `[node]`
struct NodeOptions {
  std::string name = "skald";
  std::uint32_t loops = 0;
  std::uint32_t workers = 0;
  std::string data_dir;  ///< empty: everything is in memory
  std::uint32_t founding_level = 0;
  std::uint64_t disk_reserve_bytes = 256 << 20;
  std::uint64_t queue_memory_bytes = 0;
  NodeRole role = NodeRole::core;
  std::string zone;
  std::string public_address;
  std::uint32_t stop_grace_s = 0;
  bool watch_files = true;
  std::uint32_t rebuilds_per_day = 1;

  bool operator==(const NodeOptions&) const = default;
};

/// The transport over which a listener speaks MQTT.
enum class Protocol : std::uint8_t { tcp, tls, ws, wss };
constexpr bool has_tls(Protocol protocol) {
  return protocol == Protocol::tls || protocol == Protocol::wss;
}
constexpr bool has_websocket(Protocol protocol) {
  return protocol == Protocol::ws || protocol == Protocol::wss;
}

/// Controls whether a TLS client must present a certificate.
enum class ClientCertificate : std::uint8_t { no, optional, required };
/// The source of a client's user name: its CONNECT packet, a field of its certificate, the stored
/// user that has the certificate's fingerprint, or the identity of its pre-shared key.
enum class UserFrom : std::uint8_t {
  connect,
  common_name,
  dns_name,
  email,
  uri,
  fingerprint,
  psk_identity
};
/// How a file writes pre-shared keys. It cannot be guessed, because a text may look like hex.
enum class PskFormat : std::uint8_t { unset, hex, text };

/// Controls whether a listener admits clients that do not log in:
/// * standard: as `[mqtt] allow_anonymous` says.
/// * allow: yes.
/// * always: yes, and every client is anonymous, whatever name and password it sends.
/// * unrestricted: like `always`, with all rights in the default tenant regardless of the ACL file.
enum class Anonymous : std::uint8_t { standard, allow, always, unrestricted };

/// The users of this machine that may connect to a unix socket: all, or the node's user and group.
enum class SocketAccess : std::uint8_t { everyone, group };

/// One `[[listener]]`: an address that accepts MQTT clients. "localhost" stands for 127.0.0.1 and
/// ::1.
struct Listener {
  std::string bind = "localhost";
  std::uint16_t port = 1883;
  std::uint32_t backlog = 1024;
  SocketAccess socket_access = SocketAccess::everyone;
  Protocol protocol = Protocol::tcp;
  bool proxy = false;
  bool forwarded_for = false;
  std::string proxy_from = "127.0.0.0/8 ::1";
  std::string certificate_file;
  std::string key_file;
  ClientCertificate client_certificate = ClientCertificate::no;
  std::string client_ca_file;
  std::string revoked_file;
  std::string psk_file;
  PskFormat psk_format = PskFormat::unset;
  std::string psk_hint;
  UserFrom user_from = UserFrom::connect;
  bool cut_user_names = false;
  bool access_tokens = false;
  Anonymous anonymous = Anonymous::standard;
  std::string default_role;
  std::string tenant;  ///< the only one whose clients it admits; empty: all
  std::string path;
  std::string origins;
  std::string mount_point;
  std::vector<std::string> auto_subscribe;

  bool operator==(const Listener&) const = default;
};

/// `[mqtt]`: limits and features for every session.
struct MqttOptions {
  bool allow_anonymous = false;
  std::uint32_t connect_timeout_ms = 10'000;
  std::uint16_t max_keep_alive_s = 0;
  std::uint16_t server_keep_alive_s = 0;
  std::uint32_t max_packet_size = 16 << 20;
  std::uint16_t max_client_id_length = 65'535;
  std::uint16_t max_topic_length = 65'535;
  std::uint16_t max_topic_levels = 128;
  // The default stays below 32,768, because Paho for Java reads higher values as negative.
  std::uint16_t receive_maximum = 10'000;
  std::uint16_t max_inflight = 256;
  std::uint16_t topic_alias_maximum = 10;
  std::uint16_t topic_alias_maximum_out = 10;
  std::uint32_t max_queued_messages = 0;
  std::uint64_t max_queued_bytes = 0;
  std::uint64_t max_group_bytes = 0;
  std::int64_t v3_session_expiry_s = -1;  // -1: not set
  std::uint32_t set_aside_after = 0;
  bool acknowledge_denied = false;
  std::uint32_t max_filters_per_subscribe = 10'000;
  std::uint32_t max_subscriptions = 10'000;
  std::uint64_t write_buffer_high = 1 << 20;
  std::uint64_t write_buffer_low = 256 << 10;
  std::uint64_t publisher_credit = 1 << 20;
  std::int32_t slow_receiver_timeout_ms = -1;  // -1: not set
  std::string response_information;
  bool retain_available = true;
  std::uint64_t max_retained_messages = 1'000'000;
  std::uint64_t max_retained_bytes = std::uint64_t{8} << 30;
  bool wildcard_subscription_available = true;
  bool shared_subscription_available = true;

  /// True if publishers wait as long for a receiver of QoS 0 as for others.
  bool waits_for_qos0() const { return slow_receiver_timeout_ms >= 0; }
  std::uint32_t receiver_timeout_ms() const {
    return waits_for_qos0() ? static_cast<std::uint32_t>(slow_receiver_timeout_ms) : 5000;
  }
  bool operator==(const MqttOptions&) const = default;
};

/// The action to take when a client connects with a client id whose session belongs to another user
/// of the same tenant.
enum class ForeignSession : std::uint8_t { refuse, replace };

/// `[auth]`: logins. Users are in `[[user]]` tables and in the password file.
struct AuthOptions {
  std::string password_file;
  std::string acl_file;
  std::string default_role;
  std::string anonymous_role;
  std::string token_role;
  std::string http_role;
  std::uint32_t max_failures_user = 20;
  std::uint32_t max_failures_address = 10;
  std::uint32_t hash_threads = 0;
  std::uint32_t hash_queue = 1000;
  std::uint32_t remember_logins_s = 86'400;
  ForeignSession foreign_session = ForeignSession::refuse;
  std::string token_file;
  std::string token_jwks_url;
  std::string token_issuer;
  std::string token_audience;
  bool token_any_audience = false;
  std::string token_user = "sub";
  std::string token_tenant = "tenant";
  std::string http_url;
  std::string http_rights_url;
  std::vector<std::string> http_headers;
  std::string http_ca_file;
  std::uint32_t http_timeout_ms = 3000;
  std::uint32_t http_requests = 32;
  std::uint32_t http_remember_s = 60;
  bool http_null_is_absent = false;
  std::string sql_url;
  std::string sql_password_file;
  std::string sql_ca_file;
  std::string sql_login;
  std::string sql_rights;
  std::string sql_superuser;
  std::string sql_hash;
  std::string sql_role;
  std::uint32_t sql_connections = 8;
  std::uint32_t sql_timeout_ms = 3000;
  std::uint32_t sql_refresh_s = 60;

  bool operator==(const AuthOptions&) const = default;
};

/// The file and line of a setting, for error messages. All places compare equal, so moving a
/// setting does not count as changing it.
struct Place {
  std::string text;

  bool operator==(const Place&) const { return true; }
};

/// One `[[user]]`, with three optional permission lists.
/// * If no list is set, the ACL file applies. Without an ACL file, the user may do everything.
/// * Otherwise an unset list allows nothing. The exception is `receive`, which defaults to
///   `subscribe`.
struct UserOptions {
  Place place;
  std::string name;      // "user" or "tenant/user"
  std::string password;  // a hash, not the clear text
  std::string tenant;    // if empty, derived from the user name, or else the default tenant
  std::optional<std::vector<std::string>> publish;
  std::optional<std::vector<std::string>> subscribe;
  std::optional<std::vector<std::string>> receive;

  bool operator==(const UserOptions&) const = default;
};

/// One `[tenant.<name>]`.
struct TenantOptions {
  std::string name;
  TenantSettings settings;
  bool is_of_file = true;  // as in SinkOptions

  bool operator==(const TenantOptions&) const = default;
};

/// One `[[role]]`.
struct RoleOptions {
  Place place{};
  std::string name{};
  std::vector<std::string> rules{};

  bool operator==(const RoleOptions&) const = default;
};

/// One `[[secret]]`: the text for `${secret:NAME}` in sinks and bridges to certain hosts.
struct SecretOptions {
  Place place{};
  std::string name{};
  std::string value{};
  std::string value_file{};
  std::vector<std::string> hosts{};

  bool operator==(const SecretOptions&) const = default;
};

/// The MQTT version of a bridge: the newest that the other broker accepts, or a fixed version.
enum class BridgeProtocol : std::uint8_t { newest, v5, v311 };

/// One `[[bridge]]`: another broker with which this node exchanges topics.
struct BridgeOptions {
  Place place;
  std::string name;
  std::string tenant;                  // empty: the default tenant
  std::vector<std::string> addresses;  // "host:port" (config/endpoint.h); tried in turn
  std::vector<std::string> topics;     // for the syntax, see config/bridges.h
  BridgeProtocol protocol = BridgeProtocol::newest;
  std::string client_id;  // empty: the bridge's name
  std::string user;
  std::string password;
  bool tls = false;
  std::string ca_file;
  std::string ca_dir;
  std::string certificate_file;
  std::string key_file;
  std::string psk_identity;
  std::string psk;  // in hex
  bool check_host = true;
  bool clean_start = false;
  // 24 days, because ActiveMQ Artemis immediately ends sessions that request a longer expiry.
  std::uint32_t session_expiry_s = 24 * 86'400;
  std::uint16_t keep_alive_s = 60;
  // 20, because Mosquitto closes a 3.1.1 connection with more QoS 2 messages than that in flight.
  std::uint16_t max_inflight = 0;  // 0: see bridge::window_of()
  std::uint32_t retry_max_s = 30;
  // The bridge gives up on a message or filter once the other broker has closed this many
  // connections with only that item in flight. 0 means that it never gives up.
  std::uint16_t set_aside_after = 5;
  bool outgoing_retain = true;
  bool tell_remote = false;
  // The topic on which the bridge publishes whether it is connected. If empty,
  // `$SYS/broker/connection/NAME/state` is used.
  std::string state_topic;
  bool paused = false;
  // No keys; mqtt/setup/in_force.h sets these.
  std::string lacks{};                       // why this node cannot run it; empty: it can
  std::vector<std::string> former_topics{};  // lines that the other broker may still serve

  bool operator==(const BridgeOptions&) const = default;
};

/// A declared queue, from a `[[queue]]` table or from `skald ctl declare`.
struct QueueOptions : QueueSettings {
  Place place{};
  std::string name{};
  std::string tenant{};  // empty: the default tenant
  std::string filter{};  // empty: the queue gets only dead letters

  bool operator==(const QueueOptions&) const = default;
};

/// A stream, from a `[[stream]]` table or from `skald ctl stream add`.
struct StreamOptions {
  Place place{};
  std::string name{};
  std::string tenant{};  // empty: the default tenant
  std::string filter{};
  std::uint64_t max_bytes = 1 << 30;
  std::uint32_t max_age_s = 7 * 24 * 3600;
  std::uint32_t replay_rate = 0;
  std::uint32_t partitions = 8;
  std::uint32_t key_levels = 0;  // 0: by the filter

  bool operator==(const StreamOptions&) const = default;
};

enum class SinkType : std::uint8_t { http, postgresql, kafka, influxdb, mqtt };
/// The format of an HTTP sink's request body: a JSON array, one JSON object per line, or the
/// payload of one message.
enum class SinkFormat : std::uint8_t { json, lines, payload };
/// How an HTTP sink writes times: milliseconds since 1970, or RFC 3339 text with microseconds.
enum class SinkTimeFormat : std::uint8_t { ms, rfc3339 };
/// Whether a sink turns Sparkplug B messages into their metrics; see decodes_sparkplug().
enum class SinkSparkplug : std::uint8_t { automatic, metrics, raw };
/// Selects what a Kafka sink uses as the key of each record.
enum class SinkKey : std::uint8_t { topic, client_id };
enum class SinkSasl : std::uint8_t { plain, scram_sha_256, scram_sha_512 };

/// One `[[sink]]`: an external target that gets the messages of a filter.
struct SinkOptions {
  Place place{};
  std::string name{};
  std::string tenant{};  // empty: the default tenant
  std::string filter{};
  std::string select{};          // SQL; empty: each message is one row
  std::string descriptor_set{};  // in Base64, for protobuf() in `select`
  SinkSparkplug sparkplug = SinkSparkplug::automatic;
  SinkType type = SinkType::http;
  std::string url{};
  std::string user{};
  std::string password{};
  std::string password_file{};
  std::string ca_file{};
  std::string certificate_file{};
  std::string key_file{};
  std::uint32_t batch_messages = 512;
  std::uint32_t batch_bytes = 512 << 10;
  std::uint32_t linger_ms = 20;
  std::uint32_t timeout_ms = 30'000;
  std::uint32_t retry_max_s = 10;
  std::uint32_t max_tries = 0;  // of a message that blocks the sink; 0: no limit
  // Settings of the sink's queue.
  std::uint64_t max_bytes = 1 << 30;
  std::uint32_t max_age_s = 0;
  WhenFull when_full = WhenFull::refuse;
  // HTTP
  SinkFormat format = SinkFormat::json;
  SinkTimeFormat time_format = SinkTimeFormat::ms;
  bool embed_json = false;
  std::vector<std::string> headers{};
  std::string headers_file{};
  std::string signing_secret{};
  std::string signing_secret_file{};
  // PostgreSQL
  std::string table = "mqtt_messages";
  bool create_table = true;
  std::string statement{};
  // Kafka
  std::string topic{};
  SinkKey key = SinkKey::topic;
  SinkSasl sasl = SinkSasl::plain;
  std::vector<std::string> properties{};
  // InfluxDB
  std::string token{};
  std::string token_file{};
  std::string measurement = "mqtt";
  std::vector<std::string> tags{};  // empty: the topic
  std::vector<std::string> text_fields{};
  std::uint32_t resend_s = 0;
  bool paused = false;
  // No keys; mqtt/setup/in_force.h sets these.
  std::string lacks{};     // why this node cannot run it; empty: it can
  bool is_of_file = true;  // this node's file has it with this address

  bool operator==(const SinkOptions&) const = default;
};

enum class LogLevel : std::uint8_t { error, warning, notice, info, debug };
enum class LogFormat : std::uint8_t { text, json };

/// `[log]`
struct LogOptions {
  LogLevel level = LogLevel::notice;
  LogFormat format = LogFormat::text;
  std::string file;

  bool operator==(const LogOptions&) const = default;
};

/// `[admin]`: health, metrics, the API for operators and `$SYS`.
struct AdminOptions {
  std::string bind = "127.0.0.1";
  std::uint16_t port = 0;
  std::string certificate_file;  // empty: plain HTTP only
  std::string key_file;
  std::vector<std::string> tokens;  // "NAME ROLE HASH"; see config/api_token.h
  std::string login_issuer;         // empty: no person logs in by a JSON Web Token
  std::string login_audience;
  std::string login_key_file;
  std::string login_jwks_url;
  std::string login_header = "Authorization";
  std::string login_user = "sub";
  std::string login_role = "role";
  std::vector<std::string> login_groups;  // "ROLE GROUP"
  std::string login_tenant = "tenant";
  std::vector<std::string> origins;  // of pages that may call the API
  bool public_metrics = false;
  bool trusted_network = false;
  // Whether these two keys are given. If not, the cluster's level and tenants have a say.
  bool sets_public_metrics = false;
  bool sets_trusted_network = false;
  std::uint16_t sys_interval_s = 10;
  std::string tenant;  // the operators' tenant
  std::uint64_t story_bytes = 8 << 20;

  bool operator==(const AdminOptions&) const = default;
};

/// `[backup]`: the backups that this node makes by itself.
struct BackupOptions {
  std::string directory;  // empty: none
  std::uint32_t interval_s = 86'400;
  std::string at = "00:00";  // see config/backup.h
  std::uint32_t keep = 7;
  std::uint32_t rate = 32;
  std::string command{};  // only from the node's own configuration
  std::uint32_t command_timeout_s = 3600;
  bool paused = false;
  std::string lacks{};  // as in SinkOptions
  Place schedule{};     // of a key of the schedule; empty if none is set

  bool operator==(const BackupOptions&) const = default;
};

/// `[cluster]`: how the nodes find each other.
struct ClusterOptions {
  std::string env = "Test";
  std::string host = "127.0.0.1";
  std::string bind;  // defaults to `host` if empty
  std::uint16_t port = 0;
  std::string domain_name;
  std::vector<std::string> seed_endpoints;  // "host:port"; see config/endpoint.h
  bool bootstrap = false;
  std::string certificate_file;  // set together with key_file and authority_file
  std::string key_file;
  std::string authority_file;
  std::string revoked_file;
  bool trusted_network = false;
  std::uint32_t time_scale = 1;
  std::string leader_zone;
  std::vector<std::string> balancer_libraries;  // plug-ins; see balancers/skald_balancer.h

  bool operator==(const ClusterOptions&) const = default;
};

/// `[store.dist]`, `[store.inbox]`, `[store.retain]`: the replication and balancing of a store's
/// ranges (design.md section 6).
struct StoreOptions {
  std::uint32_t voter_count = 0;
  std::int32_t learner_count = -1;
  bool hold_replicas = true;  // applies only to `[store.inbox]`
  // Balancers that are switched on.
  bool replica_cnt = true;
  bool range_leader = true;
  bool unreachable_replica_removal = true;
  bool range_split = true;  // this and the split limits apply only to `[store.inbox]`
  // A range that gets more operations per second than this is split.
  std::uint32_t split_operations_per_s = 10'000;
  std::uint32_t split_mib_per_s = 32;
  std::uint32_t split_stored_mib = 1024;  // a range that holds more on disk is split
  std::uint32_t ranges_max = 64;          // no splits beyond this many ranges
  std::uint32_t spread_mib_per_s = 4;     // see balancers/range_leader.h
  std::uint32_t spread_operations_per_s = 20'000;
  std::uint32_t difference_max = 1;  // see balancers/even_out.h

  bool operator==(const StoreOptions&) const = default;
};

/// `[store]`: the settings that all three stores share.
struct AllStoresOptions {
  std::uint32_t commit_interval_ms = 5;

  bool operator==(const AllStoresOptions&) const = default;
};

/// The keys that each definition's table has, also those with their default values, by
/// DefinitionId::path(). As with Place, all compare equal.
struct GivenKeys {
  std::map<std::string, std::vector<std::string>> of;

  bool operator==(const GivenKeys&) const { return true; }
};

struct Options {
  // Defined in options.cc, because each takes long to compile.
  Options();
  Options(const Options&);
  Options(Options&&) noexcept;
  Options& operator=(const Options&);
  Options& operator=(Options&&) noexcept;
  ~Options();

  NodeOptions node;
  std::vector<Listener> listeners = {Listener{}};
  MqttOptions mqtt;
  AuthOptions auth;
  AdminOptions admin;
  BackupOptions backup;
  ClusterOptions cluster;
  AllStoresOptions store;
  StoreOptions dist_store;
  StoreOptions inbox_store = {.voter_count = 0, .learner_count = 0};
  StoreOptions retain_store;
  LogOptions log;
  std::vector<BridgeOptions> bridges;
  std::vector<QueueOptions> queues;
  std::vector<StreamOptions> streams;
  std::vector<SinkOptions> sinks;
  std::vector<RoleOptions> roles;
  std::vector<SecretOptions> secrets;
  std::vector<UserOptions> users;
  std::vector<TenantOptions> tenants;  // sorted by name
  GivenKeys given_keys;

  bool operator==(const Options&) const;
};

}  // namespace skald::config
