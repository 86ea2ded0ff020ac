#include "mqtt/connectors/sink/http_exchange.h"

#include <algorithm>

#include "config/base/hex.h"
#include "config/base/text.h"
#include "config/url.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/partial_write.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/connectors/sink/times.h"

namespace skald::sink {
namespace {

constexpr std::size_t kBadRowBytes = 1024;

bool writes_lines(const config::SinkOptions& options) {
  return options.type == config::SinkType::influxdb;
}

/// Percent-encodes the characters that a header value cannot hold.
std::string header_value(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    c > ' ' && c < 0x7F && c != '%' ? out += c : out += "%" + hex_text({&c, 1});
  }
  return out;
}

std::string body_of(const Rows& rows, const config::SinkOptions& options) {
  std::string body;
  if (sends_bare_payloads(options) || writes_lines(options)) {
    for (const Row* row : rows) body.append(row->payload);
    return body;
  }
  const bool is_array = options.format == config::SinkFormat::json;
  if (is_array) body += '[';
  for (const Row* row : rows) {
    if (has_object_rows(options)) {
      body.append(row->payload);
    } else {
      put_json(body, *row, options);
    }
    if (!is_array || row != rows.back()) body += is_array ? ',' : '\n';
  }
  if (is_array) body += ']';
  return body;
}

std::vector<std::string> headers_of_payload(const Row& row, const config::SinkOptions& options) {
  std::string properties;
  put_properties_json(properties, row.properties);
  const bool has_ms = options.time_format == config::SinkTimeFormat::ms;
  return {"Skald-Id: " + header_value(row.id),
          "Skald-Time: " + (has_ms ? std::to_string(row.time_ms) : rfc3339_text(row.time_us())),
          "Skald-Topic: " + header_value(row.topic),
          "Skald-Client-Id: " + header_value(row.client_id),
          "Skald-Username: " + header_value(row.user),
          "Skald-Qos: " + std::to_string(row.qos),
          row.retain ? "Skald-Retain: true" : "Skald-Retain: false",
          "Skald-Properties: " + header_value(properties)};
}

/// True if the error status is unrelated to the batch's contents, so that any batch would fail.
bool is_about_all(long status) {
  constexpr long kStatuses[] = {401, 402, 403, 404, 405, 406, 407, 408, 410, 411, 414,
                                415, 417, 421, 423, 425, 426, 428, 429, 499, 503};
  return status < 400 || std::ranges::count(kStatuses, status) > 0;
}

const char* meaning_of(const HttpAnswer& answer) {
  const long status = answer.status;
  if (status == 401 || status == 403) return " (it refuses the credentials)";
  if (status / 100 == 3) return " (a redirect, which is not followed; correct `url`)";
  if (!answer.body.empty()) return "";  // the server's own words are better than a guess
  if (status == 404 || status == 405) return " (it takes no POST at this path)";
  return status == 415 ? " (it wants another `format` or Content-Type)" : "";
}

std::string path_of(const config::SinkOptions& options) {
  return config::parse_url(options.url).value_or(config::Url{}).path;
}

/// VictoriaMetrics answers 2xx to input that it cannot read, and it reads none of our objects.
bool is_silently_dropped(const HttpAnswer& answer, const config::SinkOptions& options) {
  if (!answer.has_hostname_header || options.type != config::SinkType::http) return false;
  const std::string path = path_of(options);
  return !sends_bare_payloads(options) &&
         (path.ends_with("/write") || path.contains("/api/v1/import/") ||
          (path.ends_with("/api/v1/import") && options.select.empty()));
}

}  // namespace

/// Many servers close the connection on long headers, which would look like a permanent outage.
std::optional<Outcome> refusal_before_sending(const Rows& rows,
                                              const config::SinkOptions& options) {
  if (!sends_bare_payloads(options) || rows.empty()) return std::nullopt;
  const Row& row = *rows[0];
  std::string properties;
  put_properties(properties, row.properties);
  if (row.id.size() + row.topic.size() + row.client_id.size() + row.user.size() +
          properties.size() <=
      4096)
    return std::nullopt;
  return Outcome{.kind = Outcome::Kind::refused,
                 .why = "its topic, names and properties are over 4096 bytes, too long for headers",
                 .concerns_batch = true};
}

HttpRequest http_request(const Rows& rows, const config::SinkOptions& options) {
  // The content types, indexed by SinkFormat. We do not pass on the publisher's content type,
  // because the server might reject it with 415. That status counts as an outage, so a single
  // message would block the sink.
  constexpr const char* kTypes[] = {"application/json", "application/x-ndjson",
                                    "application/octet-stream"};
  HttpRequest request{body_of(rows, options), options.headers};
  std::vector<std::string>& all = request.headers;
  if (std::ranges::none_of(
          all, [](auto& one) { return lower_case(one).starts_with("content-type:"); })) {
    all.push_back(std::string("Content-Type: ") + (writes_lines(options)
                                                       ? "text/plain; charset=utf-8"
                                                       : kTypes[static_cast<int>(options.format)]));
  }
  if (!options.token.empty()) {
    const bool is_v3 = path_of(options).contains("/api/v3/");
    all.push_back((is_v3 ? "Authorization: Bearer " : "Authorization: Token ") + options.token);
  }
  if (sends_bare_payloads(options) && !rows.empty()) {
    // libcurl leaves out "Name: ", and sends an empty header for "Name;".
    for (const std::string& one : headers_of_payload(*rows[0], options))
      all.push_back(one.ends_with(": ") ? one.substr(0, one.size() - 2) + ";" : one);
  }
  return request;
}

Outcome outcome_of(const HttpAnswer& answer, const Rows& rows, const config::SinkOptions& options) {
  const long status = answer.status;
  if (status / 100 == 2 && is_silently_dropped(answer, options)) {
    return {Outcome::Kind::failed,
            "the server is VictoriaMetrics, which confirms JSON messages but stores none; use "
            "type = \"influxdb\" and the path /write"};
  }
  // InfluxDB 2.0 and 3 refuse an empty body, but only after they have accepted the token and URL.
  const bool lacks_only_lines = rows.empty() && (answer.body.contains("writing requires points") ||
                                                 answer.body.contains("write was empty"));
  if (status / 100 == 2 || (lacks_only_lines && writes_lines(options)))
    return {.confirms_early = answer.has_hostname_header && writes_lines(options)};
  Outcome outcome{Outcome::Kind::failed,
                  "the server answers " + std::to_string(status) + meaning_of(answer),
                  answer.retry_after_ms};
  // These may echo our credentials in a form that we cannot redact.
  if (status != 401 && status != 403 && status != 407 && status / 100 != 3)
    outcome.remote_text = answer.body;
  if (is_about_all(status)) return outcome;
  if (status < 500) {
    outcome.kind = Outcome::Kind::refused;
    outcome.concerns_batch = status == 413;
    if (!writes_lines(options)) return outcome;
    for (const std::size_t i : refused_lines(answer.body, rows))
      outcome.bad_rows[i] = {outcome.why, answer.body.substr(0, kBadRowBytes)};
  } else {
    outcome.blame = status == 500 ? Outcome::Blame::batch : Outcome::Blame::unclear;
  }
  return outcome;
}

}  // namespace skald::sink
