// Makes the rows that a sink's target gets for a message: by `select`, in line protocol, or both
// (docs/guides/rules.md). The same message always gives the same rows, ids and times. A sink that
// decodes Sparkplug treats each metric as a message.
//
// For InfluxDB, the payload of a row is its line. For an HTTP sink that sends JSON, it is the
// finished object. Other targets get rows that look like messages.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/load.h"
#include "mqtt/connectors/sink/line_protocol.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/metric_names.h"
#include "mqtt/connectors/sink/select.h"
#include "mqtt/connectors/sink/sparkplug_topic.h"

namespace skald::sink {

struct MetricRow;

/// True if the payloads of the sink's rows are the finished JSON objects.
bool has_object_rows(const config::SinkOptions& options);

class Shaper {
 public:
  /// Of all rows of one message, by MadeRow::size().
  static constexpr std::size_t kMaxRowBytes = 16 << 20;

  /// Fails if `select` or its descriptor set is wrong. `options` must outlive the result.
  static Result<Shaper> make(const config::SinkOptions& options);

  /// Absent unless the message is in Sparkplug's namespace, and the sink decodes that.
  std::optional<SparkplugTopic> sparkplug_topic(const Row& message) const;
  /// Sets `message.rows`, unless the target takes the message as it is. An error may quote it.
  /// `birth` has the names for Sparkplug data.
  Status shape(Message& message, const MetricNames* birth = nullptr);
  // About the last message.
  /// True if a row was left out, because line protocol needs a field.
  bool lacked_fields() const { return lacked_fields_; }
  /// See LineWriter::left_out().
  const std::string& left_out() const { return left_out_; }
  /// See MetricReader.
  bool lacked_birth() const { return lacked_birth_; }
  std::size_t bad_metrics() const { return bad_metrics_; }

 private:
  /// The meaning of a column. All but the last two stand for a part of the message.
  enum Role : std::uint8_t {
    id,
    time,
    topic,
    client_id,
    username,
    qos,
    retain,
    properties,
    payload,
    payload_json,
    measurement,
    other
  };
  using Values = std::span<const Value>;

  explicit Shaper(const config::SinkOptions& options) : options_(options) {}
  Status assign_roles();
  Status check_roles() const;
  /// Null if there is no such column, or it is NULL.
  const Value* column(Values values, Role role) const;
  Status add_metrics(Message& to, const SparkplugTopic& source, const MetricNames* birth);
  Status add_rows(Message& to, const Row& message);
  Status add_row(Message& to, const Row& message, Values values);
  Result<bool> set_time(MadeRow& row, Values values) const;
  void shift_time(MadeRow& row, std::string_view series);
  Status fill_line(MadeRow& row, const Row& message, Values values, bool has_own_time);
  void fill_object(MadeRow& row, Values values) const;
  Status fill_message(MadeRow& row, const Row& message, Values values) const;
  void fill_payload(MadeRow& row, const Row& message, Values values) const;

  const config::SinkOptions& options_;
  std::unique_ptr<Select> select_;
  std::optional<LineWriter> line_;
  std::optional<LineWriter> metric_line_;
  std::vector<Role> roles_;                                   // of each column
  std::array<std::optional<std::size_t>, other + 1> places_;  // the last column with each role
  bool has_field_columns_ = false;  // without any, a line gets the fields of the message's payload
  // Of the current message.
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  absl::flat_hash_map<std::string, std::uint32_t> rows_of_series_;
  bool lacked_fields_ = false;
  std::string left_out_;
  bool lacked_birth_ = false;
  std::size_t bad_metrics_ = 0;
  const MetricRow* metric_ = nullptr;  // the metric that stands for the message now
};

/// Checks the `select` of each sink. The error has a line for each fault, with its place.
Status check_selects(const config::Loaded& loaded);

}  // namespace skald::sink
