#include "mqtt/connectors/sink/shaper.h"

#include <algorithm>
#include <charconv>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/sinks.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/metric_rows.h"
#include "mqtt/connectors/sink/times.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/reserved.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::sink {
namespace {

using config::SinkType;

/// Indexed by Shaper::Role.
constexpr std::string_view kRoleNames[] = {"id",       "time",         "topic",      "client_id",
                                           "username", "qos",          "retain",     "properties",
                                           "payload",  "payload_json", "measurement"};

/// Without AS, SQLite names a column by the text of its expression.
bool is_column_name(std::string_view name) {
  return !name.empty() && name.find_first_of("()'\"<>=*+|!") == name.npos && !read_number(name);
}

/// Digits below the microsecond. The messages of earlier releases need them to stay apart, and to
/// meet their own points in a retry or a backfill.
std::uint64_t nanos_of(std::string_view id) {
  std::uint64_t bits = 0;
  if (id.size() == queue::Id::kSize) std::from_chars(id.end() - 8, id.end(), bits, 16);
  return bits % 1000;
}

Status check_topic_of_row(std::string_view name) {
  if (!codec::is_mqtt_string(name)) return Error{"`topic` is not UTF-8 text"};
  if (const topic::Refusal refusal = topic::check_name(name); refusal != topic::Refusal::none)
    return Error{std::string("`topic` cannot be published: ") + topic::to_string(refusal)};
  // A row under $delayed/ would come back as an ordinary message, and could go round for ever.
  if (name.starts_with(topic::kDelayed) || name.starts_with(topic::kCertificates) ||
      name.starts_with(topic::kBridgeStates) || topic::is_reserved(name))
    return Error{"`topic` is reserved for the broker"};
  return {};
}

}  // namespace

bool has_object_rows(const config::SinkOptions& options) {
  return options.type == SinkType::http && options.format != config::SinkFormat::payload &&
         !options.select.empty();
}

// -- the statement

Result<Shaper> Shaper::make(const config::SinkOptions& options) {
  Shaper shaper(options);
  if (options.type == SinkType::influxdb) {
    shaper.line_.emplace(options, options.text_fields.empty());
    shaper.metric_line_.emplace(MetricRow::line_options(options), options.text_fields.empty());
  }
  if (options.select.empty() && !options.descriptor_set.empty())
    return Error{"is missing; only its protobuf() uses `descriptor_set`"};
  if (options.select.empty()) return shaper;
  Result<std::unique_ptr<Select>> select = Select::prepare(options.select, options.descriptor_set);
  SKALD_RETURN_IF_ERROR(select);
  shaper.select_ = std::move(*select);
  SKALD_RETURN_IF_ERROR(shaper.assign_roles());
  SKALD_RETURN_IF_ERROR(shaper.check_roles());
  return shaper;
}

Status Shaper::assign_roles() {
  const std::vector<std::string>& names = select_->columns();
  for (const std::string& name : names) {
    if (!is_column_name(name))
      return Error{"the column " + config::quoted(name) + " needs a plain name; add AS and one"};
    if (std::ranges::count(names, lower_case(name), lower_case) > 1)
      return Error{"two columns have the name " + config::quoted(name)};
    auto role = static_cast<Role>(std::ranges::find(kRoleNames, lower_case(name)) - kRoleNames);
    if (role == measurement && !line_) role = other;
    has_field_columns_ |= role == other && std::ranges::count(options_.tags, name) == 0;
    places_[role] = roles_.size();
    roles_.push_back(role);
  }
  return {};
}

Status Shaper::check_roles() const {
  if (options_.type == SinkType::mqtt && !places_[topic])
    return Error{"needs a column `topic`, to which each row is published"};
  if (line_ || has_object_rows(options_) || !places_[payload] || !places_[other]) return {};
  return Error{
      "the column " + config::quoted(select_->columns()[*places_[other]]) +
      " has no place: further columns make a JSON payload, but there is a column `payload`"};
}

Status check_selects(const config::Loaded& loaded) {
  std::string faults;
  for (std::size_t i = 0; i < loaded.options.sinks.size(); ++i) {
    const Result<Shaper> shaper = Shaper::make(loaded.options.sinks[i]);
    if (shaper) continue;
    faults += (faults.empty() ? "" : "\n") +
              config::origin_of(loaded.origins, config::kSinkSection, "select", i) +
              ": [[sink]] select: " + config::escaped(shaper.error().message);
  }
  return faults.empty() ? Status{} : Error{faults};
}

// -- a message

std::optional<SparkplugTopic> Shaper::sparkplug_topic(const Row& message) const {
  return config::decodes_sparkplug(options_) ? SparkplugTopic::parse(message.topic) : std::nullopt;
}

Status Shaper::shape(Message& message, const MetricNames* birth) {
  lacked_birth_ = false;
  bad_metrics_ = 0;
  if (options_.type == SinkType::kafka ||
      (options_.type == SinkType::http && options_.time_format == config::SinkTimeFormat::ms))
    message.time_ms += message.later_ms;
  const std::optional<SparkplugTopic> source = sparkplug_topic(message);
  if (!select_ && !line_ && !source && options_.type != SinkType::mqtt) return {};
  message.rows.emplace();
  count_ = bytes_ = 0;
  rows_of_series_.clear();
  lacked_fields_ = false;
  left_out_.clear();
  if (source) return add_metrics(message, *source, birth);
  // A rule without `select` publishes only metrics.
  return select_ || line_ ? add_rows(message, message) : Status{};
}

Status Shaper::add_metrics(Message& to, const SparkplugTopic& source, const MetricNames* birth) {
  if (source.kind == SparkplugTopic::Kind::other) return {};
  MetricReader reader(to.payload);
  Row message = to;
  const Status added = reader.read(birth, [&](const Metric& metric) {
    const MetricRow one{source, metric};
    message.set_time_us(metric.time_ms != 0 ? metric.time_ms * 1000 : to.time_us());
    const std::string name = one.topic(), json = line_ && !select_ ? "" : one.json(message.time_ms);
    message.topic = name;
    message.payload = json;
    metric_ = &one;
    Status status = add_rows(to, message);
    metric_ = nullptr;
    return status;
  });
  lacked_birth_ = reader.lacks_birth();
  bad_metrics_ = reader.bad_metrics();
  return added;
}

Status Shaper::add_rows(Message& to, const Row& message) {
  if (!select_) return add_row(to, message, {});
  const auto add = [&](Values values) { return add_row(to, message, values); };
  return select_->run(message, std::cref(add));
}

const Value* Shaper::column(Values values, Role role) const {
  const Value* const value = places_[role] ? &values[*places_[role]] : nullptr;
  return value != nullptr && value->kind != Value::Kind::null ? value : nullptr;
}

Status Shaper::add_row(Message& to, const Row& message, Values values) {
  if (count_ == kMaxRows) return Error{"it makes over " + std::to_string(kMaxRows) + " rows"};
  MadeRow row;
  static_cast<queue::Envelope&>(row) = message;
  row.topic = metric_ != nullptr ? row.keep(std::string(message.topic)) : message.topic;
  if (const std::size_t number = count_++; number > 0)
    row.id = row.keep(queue::id_of_row(message.id, number));
  for (const auto& [role, part] : {std::pair(id, &row.id),
                                   {topic, &row.topic},
                                   {client_id, &row.client_id},
                                   {username, &row.user}}) {
    const Value* const value = column(values, role);
    if (value != nullptr && (role != id || value->bytes != message.id))
      *part = row.keep(value->text());
  }
  const Result<bool> has_own_time = set_time(row, values);
  SKALD_RETURN_IF_ERROR(has_own_time);
  if (!line_ && !*has_own_time) shift_time(row, row.topic);
  Status filled;
  if (line_) {
    filled = fill_line(row, message, values, *has_own_time);
    if (filled && row.payload.empty()) return {};
  } else if (has_object_rows(options_)) {
    fill_object(row, values);
  } else {
    filled = fill_message(row, message, values);
  }
  if (!filled) return filled;
  if ((bytes_ += row.size()) > kMaxRowBytes)
    return Error{"its rows have over " + std::to_string(kMaxRowBytes) + " bytes"};
  to.rows->push_back(std::move(row));
  return {};
}

/// Returns true if the statement or a metric has given the row another time than that of receipt.
Result<bool> Shaper::set_time(MadeRow& row, Values values) const {
  const Value* const value = column(values, time);
  const bool is_of_metric = metric_ != nullptr && metric_->metric.time_ms != 0;
  if (value == nullptr) return is_of_metric;
  const std::optional<std::uint64_t> time_us = read_time_us(*value);
  if (!time_us) {
    return Error{
        "`time` is neither milliseconds since 1970 nor RFC 3339 text, or not between 1970 "
        "and 2261: " +
        value->text()};
  }
  if (value->is_number() && *time_us < kEarliestTimeMs * 1000)
    return Error{"`time` looks like seconds, but must be milliseconds since 1970: " +
                 value->text()};
  const bool is_own = is_of_metric || *time_us != row.time_us();
  row.set_time_us(*time_us);
  return is_own;
}

/// Each further row of a series is a millisecond later. A smaller step would meet the next message
/// of a burst; see queue::Stamps.
void Shaper::shift_time(MadeRow& row, std::string_view series) {
  if (select_ || metric_ != nullptr) row.time_ms += rows_of_series_[std::string(series)]++;
}

/// Leaves the payload empty if the row has no field.
Status Shaper::fill_line(MadeRow& row, const Row& message, Values values, bool has_own_time) {
  LineWriter& line = metric_ != nullptr ? *metric_line_ : *line_;
  line.begin();
  // These come first, so that no key in a payload can pose as one of them.
  line.add_if_named("topic", {Value::Kind::text, row.topic});
  line.add_if_named("client_id", {Value::Kind::text, row.client_id});
  line.add_if_named("username", {Value::Kind::text, row.user});
  for (std::size_t i = 0; i < values.size(); ++i) {
    const std::string& name = select_->columns()[i];
    const Role role = roles_[i];
    if (role == measurement) line.set_measurement(values[i].text());
    if (role == id || role == qos || role == retain) line.add_if_named(name, values[i]);
    if (role == other) line.add(name, values[i]);
  }
  const auto place = places_[payload] ? places_[payload] : places_[payload_json];
  if (metric_ != nullptr) metric_->add_tags(line);
  if (metric_ != nullptr &&
      (place ? values[*place].bytes == message.payload : !has_field_columns_)) {
    metric_->add_fields(line);
  } else if (place) {
    line.add_payload(values[*place].text());
  } else if (!has_field_columns_) {
    line.add_payload(message.payload);
  }
  if (left_out_.empty()) left_out_ = line.left_out();
  if (line.field_count() > LineWriter::kMaxFields)
    return Error{"a line has over " + std::to_string(LineWriter::kMaxFields) + " fields"};
  const bool has_chosen_fields = select_ || metric_ != nullptr || !options_.text_fields.empty();
  if (line.field_count() == 0 && !has_chosen_fields)
    return Error{"its payload has no value, and a line needs a field"};
  lacked_fields_ |= line.field_count() == 0;
  if (line.field_count() == 0) return {};
  std::string series = line.series();
  if (!has_own_time) shift_time(row, series);
  const std::uint64_t time_ns = row.time_us() * 1000 + (has_own_time ? 0 : nanos_of(message.id));
  row.payload = row.keep(line.line(std::move(series), time_ns));
  return {};
}

void Shaper::fill_object(MadeRow& row, Values values) const {
  std::string json = "{";
  for (std::size_t i = 0; i < values.size(); ++i) {
    Value value = values[i];
    const Role role = roles_[i];
    if (role == id && value.kind == Value::Kind::text) value.bytes = row.id;
    if (role == retain && value.kind == Value::Kind::integer)
      value = {Value::Kind::json, value.integer != 0 ? "true" : "false"};
    if (role == time) {
      put_time_member(json, row, options_);
    } else if (role == payload && value.kind == Value::Kind::text) {
      put_payload_member(json, value.bytes, options_);
    } else {
      put_member(json, select_->columns()[i], value);
    }
  }
  row.payload = row.keep(std::move(json += '}'));
}

Status Shaper::fill_message(MadeRow& row, const Row& message, Values values) const {
  // A row that is published is a new message. For other targets, it describes the old one.
  if (options_.type == SinkType::mqtt) {
    if (select_ && column(values, topic) == nullptr) return Error{"`topic` is NULL"};
    SKALD_RETURN_IF_ERROR(check_topic_of_row(row.topic));
    row.qos = 1;
    row.retain = false;
    if (places_[properties]) row.expiry_ms = message.expiry_ms;
  } else if (!places_[properties]) {
    row.properties = message.properties;
  }
  if (const Value* value = column(values, qos)) {
    if (value->kind != Value::Kind::integer || value->integer < 0 || value->integer > 2)
      return Error{"`qos` is not 0, 1 or 2"};
    row.qos = static_cast<std::uint8_t>(value->integer);
  }
  if (const Value* value = column(values, retain)) {
    if (value->kind != Value::Kind::integer) return Error{"`retain` is not true or false"};
    row.retain = value->integer != 0;
  }
  if (const Value* value = column(values, properties)) {
    Result<std::string> encoded = encode_properties_json(value->bytes);
    SKALD_RETURN_IF_ERROR(encoded);
    row.properties = read_properties(row.keep(std::move(*encoded)));
  }
  fill_payload(row, message, values);
  return {};
}

void Shaper::fill_payload(MadeRow& row, const Row& message, Values values) const {
  if (places_[other]) {
    std::string json = "{";
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (roles_[i] == other || roles_[i] == payload_json)
        put_member(json, select_->columns()[i], values[i]);
    }
    row.payload = row.keep(std::move(json += '}'));
  } else if (const auto place = places_[payload] ? places_[payload] : places_[payload_json]) {
    row.payload = row.keep(values[*place].text());
  } else {
    row.payload = metric_ != nullptr ? row.keep(std::string(message.payload)) : message.payload;
  }
}

}  // namespace skald::sink
