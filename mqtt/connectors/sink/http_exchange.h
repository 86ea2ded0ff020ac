// What the sinks of type `http` and `influxdb` send, and what the server's answer means.
//
// Pure. The shell adds the signature, which needs a clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/options.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/outcome.h"

namespace skald::sink {

struct HttpRequest {
  std::string body;
  std::vector<std::string> headers;  ///< "Name: value"
};

struct HttpAnswer {
  long status = 0;
  std::string body{};  ///< its beginning
  std::uint64_t retry_after_ms = 0;
  bool has_hostname_header = false;  ///< X-Server-Hostname, which VictoriaMetrics always sends
};

/// True if each row needs a request of its own.
inline bool sends_bare_payloads(const config::SinkOptions& options) {
  return options.format == config::SinkFormat::payload;
}

/// The refusal of rows that must not be sent; absent if they may.
std::optional<Outcome> refusal_before_sending(const Rows& rows, const config::SinkOptions& options);
/// `options` must have their secrets. Requires: at most one row if sends_bare_payloads().
HttpRequest http_request(const Rows& rows, const config::SinkOptions& options);
Outcome outcome_of(const HttpAnswer& answer, const Rows& rows, const config::SinkOptions& options);

}  // namespace skald::sink
