// Finds the numbers in a payload, for `influxdb` sinks and for charts alike
// (docs/guides/time-series.md). Pure.
#pragma once

#include <optional>
#include <string_view>

#include "mqtt/connectors/sink/json.h"
#include "mqtt/protocol/codec/utf8.h"

namespace skald::sink {

/// Visits each value of a JSON payload. Any other payload is one value, with an empty path.
inline void visit_payload(std::string_view payload, const LeafVisitor& visit) {
  const std::string_view whole = payload;
  if (payload.ends_with('\0')) payload.remove_suffix(1);  // some firmware sends its C string whole
  if (is_json_of_device(payload)) return visit_leaves(payload, "", visit);
  if (read_number(payload)) return visit("", {Value::Kind::json, payload});
  const bool is_text = !payload.empty() && codec::is_mqtt_string(payload);
  if (!whole.empty()) visit("", {Value::Kind::text, is_text ? payload : whole});
}

/// At least the number of values in a JSON text, with arrays and objects. It needs no parsing.
inline std::size_t values_in(std::string_view payload) {
  std::size_t values = 1;
  bool is_in_text = false;
  for (std::size_t at = 0; at < payload.size(); ++at) {
    const char c = payload[at];
    if (c == '"') is_in_text = !is_in_text;
    if (is_in_text && c == '\\') ++at;
    if (!is_in_text && (c == ',' || c == '[' || c == '{')) ++values;
  }
  return values;
}

/// The number that such a value, or a column, stands for. A boolean is 0 or 1; a text has none.
inline std::optional<double> reading_of(const Value& value) {
  if (value.is_number()) return value.number();
  return value.kind == Value::Kind::json ? read_number(value.bytes) : std::nullopt;
}

}  // namespace skald::sink
