#include "config/sinks.h"

#include <algorithm>

#include "config/accounts.h"
#include "config/keys.h"
#include "config/url.h"

namespace skald::config {
namespace {

/// The dead-letter queue is this much larger than the sink's queue. A dead letter also carries the
/// reason for its failure, and even the largest message must still fit with that added.
constexpr std::uint64_t kRoomForReason = 4096;
/// The two URL schemes that each type of sink with a URL accepts, indexed by SinkType.
constexpr std::string_view kSinkSchemes[][2] = {{"http://", "https://"},
                                                {"postgresql://", "postgres://"},
                                                {"kafka://", "kafkas://"},
                                                {"http://", "https://"}};

// Sets of types. Bit n stands for the SinkType n.
constexpr unsigned kForHttp = 1, kForPostgresql = 2, kForKafka = 4, kForInfluxdb = 8, kForMqtt = 16;
constexpr unsigned kForServers = kForHttp | kForPostgresql | kForKafka | kForInfluxdb;
constexpr std::pair<std::string_view, unsigned> kKeysOfSomeTypes[] = {
    {"url", kForServers},
    {"user", kForServers},
    {"password", kForServers},
    {"password_file", kForServers},
    {"ca_file", kForServers},
    {"certificate_file", kForServers},
    {"key_file", kForServers},
    {"max_tries", kForHttp | kForPostgresql | kForInfluxdb | kForMqtt},
    {"format", kForHttp},
    {"time_format", kForHttp},
    {"embed_json", kForHttp},
    {"headers", kForHttp | kForInfluxdb},
    {"headers_file", kForHttp | kForInfluxdb},
    {"signing_secret", kForHttp},
    {"signing_secret_file", kForHttp},
    {"table", kForPostgresql},
    {"create_table", kForPostgresql},
    {"statement", kForPostgresql},
    {"topic", kForKafka},
    {"key", kForKafka},
    {"sasl", kForKafka},
    {"properties", kForKafka},
    {"token", kForInfluxdb},
    {"token_file", kForInfluxdb},
    {"measurement", kForInfluxdb},
    {"tags", kForInfluxdb},
    {"text_fields", kForInfluxdb},
    {"resend_s", kForInfluxdb}};

/// True if `text` is not empty and has only letters, digits and characters of `others`.
bool is_word_with(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.contains(c);
  });
}

std::string sink_type_text(SinkType type) {
  return "type = " + quoted(kSinkTypes[static_cast<std::size_t>(type)]);
}

std::optional<QueueFault> fault_of_sink_access(const SinkOptions& sink) {
  const auto& [plain, other] = kSinkSchemes[static_cast<std::size_t>(sink.type)];
  if (!sink.url.starts_with(plain) && !sink.url.starts_with(other)) {
    return QueueFault{"url", "must begin with " + std::string(plain) + " or " + std::string(other) +
                                 " for " + sink_type_text(sink.type)};
  }
  if (std::ranges::any_of(sink.url, [](unsigned char c) { return c <= ' '; }))
    return QueueFault{"url", "must not have blanks or control characters"};
  // Reject a password with unescaped delimiters. Libraries would take a part of it for the host,
  // and print that in their errors.
  const std::string rest = sink.url.substr(sink.url.find("://") + 3);
  if (const std::size_t at = rest.rfind('@'); at != rest.npos && rest.find_first_of("/?#@") < at)
    return QueueFault{
        "url",
        "has an @ behind /, ?, # or @; write these as %2F, %3F, %23 and %40, or use `password`"};
  if (sink.type == SinkType::kafka && !parse_url(sink.url))
    return QueueFault{"url", "must only name brokers, as in kafka://host:9092,other:9092"};
  if (!sink.password.empty() && !sink.password_file.empty())
    return QueueFault{"password_file", "cannot be set together with password"};
  if (!sink.key_file.empty() && sink.certificate_file.empty())
    return QueueFault{"key_file", "has no effect without certificate_file"};
  if (sink.type == SinkType::postgresql) return std::nullopt;
  if (sink.user.empty() && !(sink.password + sink.password_file).empty())
    return QueueFault{"user", "is missing for the password"};
  if (sink.url.starts_with(plain) && !(sink.ca_file + sink.certificate_file).empty())
    return QueueFault{"url", "must begin with " + std::string(other) + " to use certificates"};
  return std::nullopt;
}

std::optional<QueueFault> fault_of_foreign_key(const SinkOptions& sink) {
  const Options defaults;
  Options alone;
  alone.sinks = {sink};
  for (const auto& [key, types] : kKeysOfSomeTypes) {
    if ((types >> static_cast<unsigned>(sink.type) & 1U) != 0 ||
        has_same_value(*find_key(kSinkSection, key), alone, defaults, 0))
      continue;
    std::string list;
    for (const std::string& type : types_with_key(key))
      list += (list.empty() ? "" : " or ") + config::quoted(type);
    return QueueFault{key, "is only for type = " + list};
  }
  return std::nullopt;
}

std::optional<QueueFault> fault_of_influxdb(const SinkOptions& sink) {
  const Url url = parse_url(sink.url).value_or(Url{});
  // Another endpoint of the store could answer 2xx, and store nothing.
  if (!url.path.contains("write")) {
    return QueueFault{"url",
                      "must be the write URL: /write?db=NAME, /api/v2/write?org=ORG&bucket=NAME "
                      "or /api/v3/write_lp?db=NAME"};
  }
  const std::string_view precision = url.parameter("precision").value_or("n");
  if (precision != "n" && precision != "ns" && precision != "nanosecond")
    return QueueFault{"url", "must not set a `precision`, because the sink writes nanoseconds"};
  if (!sink.token.empty() && !sink.token_file.empty())
    return QueueFault{"token_file", "cannot be set together with token"};
  if (!sink.user.empty() && !(sink.token + sink.token_file).empty())
    return QueueFault{"user", "cannot be set together with a token"};
  if (!is_word_with(sink.measurement, "_") || sink.measurement.starts_with('_'))
    return QueueFault{"measurement", "must be letters, digits and _, and not begin with _"};
  for (const std::string& tag : sink.tags) {
    if (std::ranges::count(sink.tags, tag) + std::ranges::count(sink.text_fields, tag) > 1)
      return QueueFault{"tags", quoted(tag) + " is named twice in `tags` and `text_fields`"};
  }
  return std::nullopt;
}

std::optional<QueueFault> fault_of_sink_target(const SinkOptions& sink) {
  if (sink.embed_json && sink.format == SinkFormat::payload)
    return QueueFault{"embed_json", "has no effect with format = \"payload\""};
  if (!std::ranges::all_of(sink.headers, is_http_header))
    return QueueFault{"headers", "each must be one line of \"Name: value\""};
  if (!sink.signing_secret.empty() && !sink.signing_secret_file.empty())
    return QueueFault{"signing_secret_file", "cannot be set together with signing_secret"};
  if (!is_word_with(sink.table, "_."))
    return QueueFault{"table", "must be TABLE or SCHEMA.TABLE, of letters, digits and _"};
  if (sink.statement.contains("$1") && !sink.statement.contains("messages"))
    return QueueFault{"statement", "has no parameters; write INSERT ... SELECT ... FROM messages"};
  if (!sink.statement.empty() && sink.table != SinkOptions{}.table)
    return QueueFault{"table", "has no effect with a statement"};
  if (sink.type == SinkType::kafka && !is_word_with(sink.topic, "_-."))
    return QueueFault{"topic", "must be a topic of Kafka: letters, digits, _, - and ."};
  for (const std::string& one : sink.properties) {
    const std::size_t colon = one.find(':');
    if (colon == one.npos || !is_word_with(one.substr(0, colon), "._"))
      return QueueFault{"properties", "each must be \"name: value\""};
  }
  return sink.type == SinkType::influxdb ? fault_of_influxdb(sink) : std::nullopt;
}

}  // namespace

bool decodes_sparkplug(const SinkOptions& sink) {
  if (sink.sparkplug != SinkSparkplug::automatic) return sink.sparkplug == SinkSparkplug::metrics;
  return sink.type == SinkType::influxdb && sink.select.empty();
}

QueueOptions queue_of(const SinkOptions& sink) {
  // The queue is ordered to keep messages in sequence when the sink moves to another node.
  // Otherwise the new node could overtake messages that the old node has not acknowledged yet.
  return {{.ordered = true,
           .max_bytes = sink.max_bytes,
           .max_age_s = sink.max_age_s,
           .when_full = sink.when_full,
           .dead_letters = std::string(kSinkDeadQueue) + sink.name},
          sink.place,
          std::string(kSinkQueue) + sink.name,
          sink.tenant,
          sink.filter};
}

QueueOptions dead_queue_of(const BridgeOptions& bridge) {
  return {{}, bridge.place, std::string(kBridgeDeadQueue) + bridge.name, bridge.tenant};
}

std::vector<QueueOptions> all_queues(const Options& options) {
  std::vector<QueueOptions> all = options.queues;
  for (const BridgeOptions& bridge : options.bridges) all.push_back(dead_queue_of(bridge));
  for (const SinkOptions& sink : options.sinks) {
    all.push_back({{.max_bytes = sink.max_bytes + kRoomForReason, .when_full = sink.when_full},
                   sink.place,
                   std::string(kSinkDeadQueue) + sink.name,
                   sink.tenant});
    all.push_back(queue_of(sink));
  }
  return all;
}

std::vector<std::string> types_with_key(std::string_view key) {
  std::vector<std::string> found;
  for (const auto& [name, types] : kKeysOfSomeTypes) {
    for (std::size_t type = 0; name == key && type < std::size(kSinkTypes); ++type) {
      if ((types >> type & 1U) != 0) found.emplace_back(kSinkTypes[type]);
    }
  }
  return found;
}

bool is_http_header(std::string_view line) {
  const std::size_t colon = line.find(':');
  return colon != line.npos && is_word_with(line.substr(0, colon), "-_.") &&
         std::ranges::none_of(line, [](unsigned char c) { return c < ' '; });
}

std::optional<QueueFault> fault_of_sink(const Options& options, std::size_t index) {
  const SinkOptions& sink = options.sinks[index];
  QueueOptions queue = queue_of(sink);
  queue.name = sink.name;
  if (auto fault = fault_of(queue)) return fault;
  if (&*std::ranges::find(options.sinks, sink.name, &SinkOptions::name) != &sink)
    return QueueFault{"name", "another sink has this name"};
  if (sink.filter.empty()) return QueueFault{"filter", "is missing; \"#\" takes all topics"};
  if (!is_tenant_key(tenant_of(queue)))
    return QueueFault{"tenant", "must be a tenant's name: letters, digits, _, - and ."};
  if (auto fault = fault_of_foreign_key(sink)) return fault;
  if (sink.type == SinkType::mqtt) {
    if (!sink.select.empty() || decodes_sparkplug(sink)) return std::nullopt;
    return QueueFault{"select", "is missing; write SELECT ... AS topic, payload FROM messages"};
  }
  if (auto fault = fault_of_sink_access(sink)) return fault;
  return fault_of_sink_target(sink);
}

}  // namespace skald::config
