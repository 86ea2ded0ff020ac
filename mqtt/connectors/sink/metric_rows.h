// The forms in which a Sparkplug metric leaves a sink (docs/guides/sparkplug.md).
#pragma once

#include <cstdint>
#include <string>

#include "mqtt/connectors/sink/line_protocol.h"
#include "mqtt/connectors/sink/metric_reader.h"
#include "mqtt/connectors/sink/sparkplug_topic.h"

namespace skald::sink {

/// It does not own its parts.
struct MetricRow {
  /// The options for a LineWriter that also takes the tags and the text of metrics.
  static config::SinkOptions line_options(config::SinkOptions options);

  /// sparkplug/GROUP/NODE/DEVICE/NAME, with `-` for no device, and `_` for a wildcard in the name.
  std::string topic() const;
  std::string json(std::uint64_t time_ms) const;
  void add_tags(LineWriter& line) const;
  /// Adds none for null, and for a metric that asks not to be stored.
  void add_fields(LineWriter& line) const;

  const SparkplugTopic& source;
  const Metric& metric;
};

}  // namespace skald::sink
