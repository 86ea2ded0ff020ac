#include "mqtt/connectors/sink/preview.h"

#include "config/base/utf8.h"
#include "config/definition.h"
#include "config/keys.h"
#include "config/load.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::sink {
namespace {

constexpr std::size_t kPreviewBytes = 32 << 10;

std::string shown_row(const Row& row, config::SinkOptions options) {
  if (options.type == config::SinkType::influxdb)
    return std::string(row.payload.substr(0, row.payload.size() - 1));
  if (has_object_rows(options)) return std::string(row.payload);
  std::string text;
  if (options.type == config::SinkType::mqtt) {
    text.append(row.topic).append(" (QoS " + std::to_string(row.qos));
    if (row.retain) text += ", retained";
    if (!row.properties.empty()) put_properties_json(text += ", ", row.properties);
    return text.append(") ").append(row.payload);
  }
  if (options.type == config::SinkType::postgresql)
    options.time_format = config::SinkTimeFormat::rfc3339;
  put_json(text, row, options);
  return text;
}

}  // namespace

Status set_keys(config::SinkOptions& options, const std::vector<std::string>& texts) {
  config::Definition values;
  for (const std::string& text : texts) {
    const std::size_t sign = text.find('=');
    if (sign == text.npos) return Error{config::quoted(text) + " must be KEY=VALUE"};
    values[text.substr(0, sign)].push_back(text.substr(sign + 1));
  }
  config::Options alone;
  alone.sinks = {options};
  for (const auto& [name, value] : values) {
    const config::Key* const key = config::find_key(config::kSinkSection, name);
    if (key == nullptr || name.ends_with("_file"))
      return Error{config::quoted(name) + " is no key of a sink that a command can set"};
    if (!config::set_field(*key, key->field(alone, 0), value))
      return Error{name + ": must be " + config::allowed(*key)};
  }
  options = alone.sinks.front();
  if (options.type == config::SinkType::mqtt && options.select.empty() &&
      options.sparkplug != config::SinkSparkplug::metrics)
    return Error{"a rule needs `select`"};
  return {};
}

Result<std::string> preview(const config::SinkOptions& options, std::string_view topic,
                            std::string_view payload, std::uint64_t now_ms) {
  if (topic::check_name(topic) != topic::Refusal::none || !topic::matches(options.filter, topic)) {
    return Error{config::quoted(topic) + " is no topic that matches the sink's filter " +
                 config::quoted(options.filter)};
  }
  Result<Shaper> shaper = Shaper::make(options);
  SKALD_RETURN_IF_ERROR(shaper);
  const queue::Id id(now_ms, 0, 0);
  Message message(Row{{id.text(), now_ms, 1, false, "test"}, topic, payload});
  if (const Status shaped = shaper->shape(message); !shaped) {
    if (shaper->lacked_birth())
      return Error{config::escaped(shaped.error().message) +
                   "; a trial takes each message alone, but the running sink remembers births"};
    return Error{"it would become a dead letter: " +
                 config::escaped(whole_characters(shaped.error().message, kPreviewBytes))};
  }
  std::string text;
  for (const Row* row : rows_of({&message})) {
    if (text.size() <= kPreviewBytes) text += config::escaped(shown_row(*row, options)) + "\n";
  }
  if (text.size() > kPreviewBytes) {
    text = std::string(whole_characters(text, kPreviewBytes)) + " ...\n(" +
           std::to_string(message.row_count()) + " rows in all)\n";
  }
  if (shaper->lacked_fields()) text += "(no field: a row without one is not written)\n";
  if (!shaper->left_out().empty()) {
    text += "(text such as " + shaper->left_out() +
            " is left out, unless `tags` or `text_fields` names it)\n";
  }
  if (text.empty()) return std::string("(no row)");
  text.pop_back();
  return text;
}

}  // namespace skald::sink
