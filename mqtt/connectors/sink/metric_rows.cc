#include "mqtt/connectors/sink/metric_rows.h"

#include <algorithm>
#include <cmath>

#include "config/base/json_writer.h"

namespace skald::sink {

config::SinkOptions MetricRow::line_options(config::SinkOptions options) {
  options.tags.insert(options.tags.end(), {"group", "node", "device", "name", "type"});
  options.text_fields.emplace_back("text");
  return options;
}

std::string MetricRow::topic() const {
  std::string text = "sparkplug/" + source.key() + (source.device.empty() ? "/-/" : "/");
  for (const char c : metric.name) text += c == '#' || c == '+' || (c >= 0 && c < ' ') ? '_' : c;
  return text;
}

std::string MetricRow::json(std::uint64_t time_ms) const {
  std::string text = "{";
  json_writer::Members members(text);
  members.text("group", source.group);
  members.text("node", source.node);
  if (!source.device.empty()) members.text("device", source.device);
  members.text("name", metric.name);
  members.text("type", metric.type.name);
  members.number("time", time_ms);
  members.raw("value", metric.json);
  if (metric.is_historical) members.flag("is_historical", true);
  if (metric.is_transient) members.flag("is_transient", true);
  members.close();
  return text;
}

void MetricRow::add_tags(LineWriter& line) const {
  line.add_if_named("group", {Value::Kind::text, source.group});
  line.add_if_named("node", {Value::Kind::text, source.node});
  line.add_if_named("device", {Value::Kind::text, source.device});
  line.add_if_named("name", {Value::Kind::text, metric.name});
  line.add_if_named("type", {Value::Kind::text, metric.type.name});
}

/// Text has a field of its own, because InfluxDB allows only one type for a field.
void MetricRow::add_fields(LineWriter& line) const {
  constexpr double kExactBelow = 0x1p53;
  const std::string_view value = metric.json;
  if (metric.is_transient) return;
  if (value.starts_with('"')) return line.add("text", {Value::Kind::json, value});
  const bool has_fields =
      !value.starts_with('{') && metric.type.form != DataType::string &&
      static_cast<std::size_t>(std::ranges::count(value, ',')) < LineWriter::kMaxFields;
  if (has_fields) line.add("value", {Value::Kind::json, value});
  const bool is_rounded =
      metric.type.bytes != 0 && std::abs(read_number(value).value_or(0)) >= kExactBelow;
  if (!has_fields || is_rounded) line.add("text", {Value::Kind::text, value});
}

}  // namespace skald::sink
