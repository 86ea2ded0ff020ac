// The keys of the tables that have names: bridges, queues, streams, sinks, roles and secrets.
#include "config/key_table.h"
#include "config/limits.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "config/streams.h"

namespace skald::config {
namespace {

/// Creates the table if it does not exist yet, so that environment variables can define one.
template <auto kTables, auto kField>
Field in_table(Options& options, std::size_t index) {
  auto& tables = options.*kTables;
  if (tables.size() <= index) tables.resize(index + 1);
  return field_of(tables[index].*kField);
}
template <auto kField>
constexpr auto in_bridge = in_table<&Options::bridges, kField>;
template <auto kField>
constexpr auto in_queue = in_table<&Options::queues, kField>;
template <auto kField>
constexpr auto in_stream = in_table<&Options::streams, kField>;
template <auto kField>
constexpr auto in_sink = in_table<&Options::sinks, kField>;
template <auto kField>
constexpr auto in_role = in_table<&Options::roles, kField>;
template <auto kField>
constexpr auto in_secret = in_table<&Options::secrets, kField>;

using B = BridgeOptions;
using Q = QueueOptions;
using K = SinkOptions;

constexpr std::string_view kBridgeProtocols[] = {"newest", "5", "3.1.1"};
constexpr std::string_view kSinkFormats[] = {"json", "lines", "payload"};
constexpr std::string_view kSinkSparkplug[] = {"auto", "metrics", "raw"};
constexpr std::string_view kSinkTimeFormats[] = {"ms", "rfc3339"};
constexpr std::string_view kSinkKeys[] = {"topic", "client_id"};
constexpr std::string_view kSinkSasl[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

// clang-format off
constexpr Key kNamedKeys[] = {
  {"bridge", "name", in_bridge<&B::name>, 0, 64, "",
   "its name in the log, in metrics and in `$SYS/broker/connection/NAME/state`", {}, kReload},
  {"bridge", "addresses", in_bridge<&B::addresses>, 0, 16, "host:port",
   "the other broker; further addresses are tried in turn when one does not answer; without a "
   "port: 1883, with `tls` 8883. For WebSocket: `ws://host:port/path`, with `tls` `wss://`", {},
   kReload, Secret::in_url},
  {"bridge", "topics", in_bridge<&B::topics>, 0, kMaxBridgeTopics, "topic",
   "topics to forward, as in Mosquitto's `topic` lines: PATTERN [DIRECTION [QOS [LOCAL_PREFIX "
   "[REMOTE_PREFIX]]]], where DIRECTION is out, in or both; without QOS, a message keeps its own",
   {}, kReload},
  {"bridge", "tenant", in_bridge<&B::tenant>, 0, 64, "",
   "tenant whose messages are forwarded; empty = the default tenant", {}, kReload},
  {"bridge", "protocol", in_bridge<&B::protocol>, 0, 0, "",
   "version of MQTT; \"newest\": the newest that the other broker takes",
   kBridgeProtocols, kReload},
  {"bridge", "client_id", in_bridge<&B::client_id>, 0, 65535, "",
   "client id at the other broker, which only this bridge may use there; empty = `name`",
   {}, kReload},
  {"bridge", "user", in_bridge<&B::user>, 0, 65535, "",
   "user name at the other broker; empty = none", {}, kReload},
  {"bridge", "password", in_bridge<&B::password>, 0, 65535, "",
   "password at the other broker; empty = none", {}, kReload, Secret::whole},
  {"bridge", "tls", in_bridge<&B::tls>, 0, 1, "", "connect with TLS", {}, kReload},
  {"bridge", "ca_file", in_bridge<&B::ca_file>, 0, kMaxPath, "",
   "CA certificates (PEM) for verifying the other broker; without this and `ca_dir`, the system's "
   "trust store is used", {}, kReload},
  {"bridge", "ca_dir", in_bridge<&B::ca_dir>, 0, kMaxPath, "",
   "folder of CA certificates, one per file, prepared with `openssl rehash`", {}, kReload},
  {"bridge", "certificate_file", in_bridge<&B::certificate_file>, 0, kMaxPath, "",
   "PEM file of the bridge's client certificate; empty = none", {}, kReload},
  {"bridge", "key_file", in_bridge<&B::key_file>, 0, kMaxPath, "",
   "PEM file of its private key; empty = in `certificate_file`", {}, kReload},
  {"bridge", "psk_identity", in_bridge<&B::psk_identity>, 0, 255, "",
   "identity for TLS with a pre-shared key, in place of certificates; empty = none", {}, kReload},
  {"bridge", "psk", in_bridge<&B::psk>, 0, 1024, "", "that key, in hex", {}, kReload,
   Secret::whole},
  {"bridge", "check_host", in_bridge<&B::check_host>, 0, 1, "",
   "the certificate of the other broker must be for the host in `addresses`", {}, kReload},
  {"bridge", "clean_start", in_bridge<&B::clean_start>, 0, 1, "",
   "keep no session at the other broker, so it queues nothing while the link is down; this node "
   "still queues outgoing messages", {}, kReload},
  {"bridge", "session_expiry_s", in_bridge<&B::session_expiry_s>, 1, 4'294'967'295, "s",
   "how long the other broker keeps messages for the bridge while it is not connected",
   {}, kReload},
  {"bridge", "keep_alive_s", in_bridge<&B::keep_alive_s>, 5, 65535, "s",
   "ping the other broker after this much silence, and reconnect if it does not answer within half "
   "of this time", {}, kReload},
  {"bridge", "max_inflight", in_bridge<&B::max_inflight>, 0, 65535, "",
   "QoS 1 and 2 messages in flight in each direction; an MQTT 5 broker may ask for fewer; "
   "0 = 256 if that broker states its Receive Maximum, and else 20", {}, kReload},
  {"bridge", "retry_max_s", in_bridge<&B::retry_max_s>, 1, 3600, "s",
   "longest pause between two attempts to connect; the first is about a second", {}, kReload},
  {"bridge", "set_aside_after", in_bridge<&B::set_aside_after>, 0, 1000, "",
   "give up on a message or filter after the other broker has closed this many connections while "
   "it alone was in flight, and accepts other messages; 0 = never", {}, kReload},
  {"bridge", "outgoing_retain", in_bridge<&B::outgoing_retain>, 0, 1, "",
   "messages to the other broker keep RETAIN; false for a broker that refuses it", {}, kReload},
  {"bridge", "tell_remote", in_bridge<&B::tell_remote>, 0, 1, "",
   "publish the state at the other broker, too, as Mosquitto's bridges do", {}, kReload},
  {"bridge", "state_topic", in_bridge<&B::state_topic>, 0, 65535, "",
   "topic of the state (1 or 0, retained) at both brokers; empty = "
   "`$SYS/broker/connection/NAME/state`, at the other broker with the client id as NAME",
   {}, kReload},
  {"bridge", "paused", in_bridge<&B::paused>, 0, 1, "",
   "stay disconnected; both brokers keep its messages", {}, kReload},

  {"queue", "name", in_queue<&Q::name>, 0, kMaxQueueNameBytes, "",
   "letters, digits, `_`, `-` and `.`; workers subscribe to `$share/NAME/FILTER`", {}, kReload},
  {"queue", "tenant", in_queue<&Q::tenant>, 0, 64, "",
   "tenant of its publishers and workers; empty = the default tenant", {}, kReload},
  {"queue", "filter", in_queue<&Q::filter>, 0, kMaxQueueFilterBytes, "",
   "topic filter of the messages that it takes; empty = it only takes "
   "the dead letters of other queues", {}, kReload},
  {"queue", "ordered", in_queue<&Q::ordered>, 0, 1, "",
   "deliver the messages of each topic in order, to one worker at a time", {}, kReload},
  {"queue", "max_bytes", in_queue<&Q::max_bytes>, kMinQueueBytes, kMaxQueueBytes, "bytes",
   "size at which it is full", {}, kReload},
  {"queue", "max_age_s", in_queue<&Q::max_age_s>, 0, 4'294'967'295, "s",
   "older messages are dropped and counted, up to 10 s late; 0 = no limit", {},
   kReload},
  {"queue", "when_full", in_queue<&Q::when_full>, 0, 0, "",
   "refuse the publish (0x97), or acknowledge it and drop a message", kWhenFull, kReload},
  {"queue", "max_deliveries", in_queue<&Q::max_deliveries>, 0, 4'294'967'295, "",
   "give up on a message after this many failed deliveries; 0 = no limit", {}, kReload},
  {"queue", "dead_letters", in_queue<&Q::dead_letters>, 0, kMaxQueueNameBytes, "",
   "`[[queue]]` of the same tenant that receives the messages that are given up; empty = they are "
   "dropped and counted", {}, kReload},
  {"queue", "retry_delay_s", in_queue<&Q::retry_delay_s>, 0, kMaxQueueSeconds, "s",
   "pause after a message's first failed delivery; it doubles with each further one, up to 5 "
   "minutes; 0 = none", {}, kReload},
  {"queue", "ack_timeout_s", in_queue<&Q::ack_timeout_s>, 0, kMaxQueueSeconds, "s",
   "a worker that does not acknowledge its oldest message for this long is disconnected, and that "
   "delivery has failed; 0 = no limit", {}, kReload},
  {"queue", "prefetch", in_queue<&Q::prefetch>, 0, kMaxPrefetch, "",
   "most messages that one worker holds; set 1 for slow jobs; 0 = as many as its window takes", {},
   kReload},

  {"stream", "name", in_stream<&StreamOptions::name>, 0, kMaxQueueNameBytes, "",
   "letters, digits, `_`, `-` and `.`; readers subscribe to `$replay/NAME/START/FILTER`", {},
   kReload},
  {"stream", "tenant", in_stream<&StreamOptions::tenant>, 0, 64, "",
   "tenant of its publishers and readers; empty = the default tenant", {}, kReload},
  {"stream", "filter", in_stream<&StreamOptions::filter>, 0, kMaxQueueFilterBytes, "",
   "topic filter of the messages that it keeps, such as sensors/#", {}, kReload},
  {"stream", "max_bytes", in_stream<&StreamOptions::max_bytes>, kMinQueueBytes, kMaxStreamBytes,
   "bytes", "size of all partitions, beyond which the largest ones erase their oldest messages",
   {}, kReload},
  {"stream", "max_age_s", in_stream<&StreamOptions::max_age_s>, 0, 4'294'967'295, "s",
   "older messages are erased, up to a sixteenth of this time late; 0 = no limit", {}, kReload},
  {"stream", "replay_rate", in_stream<&StreamOptions::replay_rate>, 0, kMaxReplayRate, "",
   "most messages a second for each reader; 0 = no limit", {}, kReload},
  {"stream", "partitions", in_stream<&StreamOptions::partitions>, 1, kMaxPartitions, "",
   "number of its logs, which spread over the nodes; it cannot be changed", {}, kReload},
  {"stream", "key_levels", in_stream<&StreamOptions::key_levels>, 0, kMaxTopicLevels, "",
   "levels of a topic that name its device, which cannot be changed; 0 = up to the filter's last "
   "`+`, or else one level into its `#`", {}, kReload},

  {"sink", "name", in_sink<&K::name>, 0, kMaxQueueNameBytes, "",
   "letters, digits, `_`, `-` and `.`; its queues are `sink:NAME` and `dead:NAME`", {}, kReload},
  {"sink", "tenant", in_sink<&K::tenant>, 0, 64, "",
   "tenant of its publishers; empty = the default tenant", {}, kReload},
  {"sink", "filter", in_sink<&K::filter>, 0, kMaxQueueFilterBytes, "",
   "topic filter of the messages to forward", {}, kReload},
  {"sink", "select", in_sink<&K::select>, 0, 65535, "",
   "SQLite `SELECT ... FROM messages` that makes rows of each message; empty = the message itself",
   {}, kReload},
  {"sink", "descriptor_set", in_sink<&K::descriptor_set>, 0, 120'000, "",
   "for `protobuf()` in `select`: the output of `protoc --include_imports -o`, in Base64",
   {}, kReload},
  {"sink", "sparkplug", in_sink<&K::sparkplug>, 0, 0, "",
   "`metrics` makes a row of each metric of Sparkplug B; `auto` = only for InfluxDB without "
   "`select`", kSinkSparkplug, kReload},
  {"sink", "type", in_sink<&K::type>, 0, 0, "", "kind of its target", kSinkTypes, kReload},
  {"sink", "url", in_sink<&K::url>, 0, 4096, "",
   "`http[s]://host/path`, `postgresql://user@host/database` or `kafka[s]://host:port,...`; "
   "none for `mqtt`",
   {}, kReload, Secret::in_url},
  {"sink", "user", in_sink<&K::user>, 0, 1024, "", "user at the target", {}, kReload},
  {"sink", "password", in_sink<&K::password>, 0, 4096, "", "the user's password",
   {}, kReload, Secret::whole},
  {"sink", "password_file", in_sink<&K::password_file>, 0, kMaxPath, "",
   "file that contains the password",
   {}, kReload},
  {"sink", "ca_file", in_sink<&K::ca_file>, 0, kMaxPath, "",
   "PEM file of the authorities that the target's certificate is checked with", {}, kReload},
  {"sink", "certificate_file", in_sink<&K::certificate_file>, 0, kMaxPath, "",
   "PEM file of the sink's client certificate; empty = none", {}, kReload},
  {"sink", "key_file", in_sink<&K::key_file>, 0, kMaxPath, "",
   "PEM file of its key; empty = in `certificate_file`", {}, kReload},
  {"sink", "batch_messages", in_sink<&K::batch_messages>, 1, 1024, "",
   "most messages in one request or transaction", {}, kReload},
  {"sink", "batch_bytes", in_sink<&K::batch_bytes>, 1, 16 << 20, "bytes",
   "most bytes of messages in one batch; a larger message is sent alone", {}, kReload},
  {"sink", "linger_ms", in_sink<&K::linger_ms>, 0, 60'000, "ms",
   "shortest time between a batch and the next one, unless that one is full", {}, kReload},
  {"sink", "timeout_ms", in_sink<&K::timeout_ms>, 100, 3'600'000, "ms",
   "a batch is sent again if the target has not answered within this time", {}, kReload},
  {"sink", "retry_max_s", in_sink<&K::retry_max_s>, 1, 3600, "s", "longest pause between two tries",
   {}, kReload},
  {"sink", "max_tries", in_sink<&K::max_tries>, 0, 1'000'000, "",
   "a message that blocks the sink becomes a dead letter after this many tries; 0 = never",
   {}, kReload},
  {"sink", "max_bytes", in_sink<&K::max_bytes>, kMinQueueBytes, kMaxQueueBytes, "bytes",
   "size at which each of its queues is full", {}, kReload},
  {"sink", "max_age_s", in_sink<&K::max_age_s>, 0, 4'294'967'295, "s",
   "as in `[[queue]]`; dead letters do not expire", {}, kReload},
  {"sink", "when_full", in_sink<&K::when_full>, 0, 0, "", "as in `[[queue]]`", kWhenFull, kReload},
  {"sink", "format", in_sink<&K::format>, 0, 0, "",
   "HTTP: a JSON array, one JSON object a line, or one request for each payload",
   kSinkFormats, kReload},
  {"sink", "time_format", in_sink<&K::time_format>, 0, 0, "",
   "HTTP: `time` is milliseconds since 1970, or text with microseconds", kSinkTimeFormats, kReload},
  {"sink", "embed_json", in_sink<&K::embed_json>, 0, 1, "",
   "HTTP: a payload that is JSON is written as such, and not as a string", {}, kReload},
  {"sink", "headers", in_sink<&K::headers>, 0, 32, "Name: value",
   "HTTP, InfluxDB: further headers", {}, kReload, Secret::in_header},
  {"sink", "headers_file", in_sink<&K::headers_file>, 0, kMaxPath, "",
   "HTTP, InfluxDB: file with further headers, one a line", {}, kReload},
  {"sink", "signing_secret", in_sink<&K::signing_secret>, 0, 4096, "",
   "HTTP: key of the header `Skald-Signature`; empty = none", {}, kReload, Secret::whole},
  {"sink", "signing_secret_file", in_sink<&K::signing_secret_file>, 0, kMaxPath, "",
   "HTTP: file that contains the signing secret", {}, kReload},
  {"sink", "table", in_sink<&K::table>, 1, 127, "", "PostgreSQL: the table", {}, kReload},
  {"sink", "create_table", in_sink<&K::create_table>, 0, 1, "",
   "PostgreSQL: create the table if it is missing", {}, kReload},
  {"sink", "statement", in_sink<&K::statement>, 0, 65535, "",
   "PostgreSQL: your own SQL in place of `table`; it reads each batch from `messages`",
   {}, kReload},
  {"sink", "topic", in_sink<&K::topic>, 0, 249, "", "Kafka: the topic", {}, kReload},
  {"sink", "key", in_sink<&K::key>, 0, 0, "", "Kafka: the key of each record", kSinkKeys, kReload},
  {"sink", "sasl", in_sink<&K::sasl>, 0, 0, "", "Kafka: how `user` logs in", kSinkSasl, kReload},
  {"sink", "properties", in_sink<&K::properties>, 0, 32, "name: value",
   "Kafka: further settings of librdkafka", {}, kReload, Secret::in_header},
  {"sink", "token", in_sink<&K::token>, 0, 4096, "", "InfluxDB: the API token",
   {}, kReload, Secret::whole},
  {"sink", "token_file", in_sink<&K::token_file>, 0, kMaxPath, "",
   "InfluxDB: file that contains the token", {}, kReload},
  {"sink", "measurement", in_sink<&K::measurement>, 1, 127, "",
   "InfluxDB: the measurement or table, unless `select` has a column of this name", {}, kReload},
  {"sink", "tags", in_sink<&K::tags>, 0, 32, "name",
   "InfluxDB: the columns or JSON keys that become tags; none = `topic`", {}, kReload},
  {"sink", "text_fields", in_sink<&K::text_fields>, 0, 256, "name",
   "InfluxDB: the columns or JSON keys whose text is written; other text is left out; none = all "
   "text, as NAME_text",
   {}, kReload},
  {"sink", "resend_s", in_sink<&K::resend_s>, 0, 3600, "s",
   "InfluxDB: after an outage, send again the lines that were confirmed this long before it; "
   "0 = 15 for VictoriaMetrics, and none for others",
   {}, kReload},
  {"sink", "paused", in_sink<&K::paused>, 0, 1, "", "send nothing; its queue goes on filling",
   {}, kReload},

  {"role", "name", in_role<&RoleOptions::name>, 0, kMaxNameBytes, "",
   "the name that users and default roles have", {}, kReload},
  {"role", "rules", in_role<&RoleOptions::rules>, 0, kMaxRules, "rule",
   "as in `skald ctl role set`, such as \"allow publish sensors/%u/#\"", {}, kReload},

  {"secret", "name", in_secret<&SecretOptions::name>, 0, 64, "",
   "sinks and bridges write `${secret:NAME}` in place of the value", {}, kReload},
  {"secret", "value", in_secret<&SecretOptions::value>, 0, 4096, "",
   "the secret, which never leaves this node but for its hosts", {}, kReload, Secret::whole},
  {"secret", "value_file", in_secret<&SecretOptions::value_file>, 0, kMaxPath, "",
   "file that contains the value", {}, kReload},
  {"secret", "hosts", in_secret<&SecretOptions::hosts>, 0, 64, "host[:port]",
   "the only hosts that may get it", {}, kReload},
};
// clang-format on

}  // namespace

std::span<const Key> keys_of_named_sections() { return kNamedKeys; }

}  // namespace skald::config
