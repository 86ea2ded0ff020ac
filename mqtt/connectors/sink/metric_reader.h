// Finds the metrics of one Sparkplug B payload, with their names and types
// (docs/guides/sparkplug.md). Each member of a template is a metric of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/connectors/sink/metric_names.h"
#include "mqtt/connectors/sink/sparkplug_wire.h"

namespace skald::sink {

/// One reading. It does not own its bytes.
struct Metric {
  std::string_view name;
  const DataType& type;
  std::string_view json;      ///< its value
  std::uint64_t time_ms = 0;  ///< since 1970; 0: its sender has given none that can be right
  bool is_historical = false;
  bool is_transient = false;
};

class MetricReader {
 public:
  static constexpr std::size_t kMaxNameBytes = 1024;
  /// Of all metrics of a payload, by MetricNames::Entry::bytes().
  static constexpr std::size_t kMaxNamesBytes = 8 << 20;

  /// `payload` must outlive this object.
  explicit MetricReader(std::string_view payload)
      : plain_(checked_sparkplug(payload, buffer_)), fields_(plain_ ? *plain_ : "") {}
  MetricReader(const MetricReader&) = delete;
  MetricReader& operator=(const MetricReader&) = delete;

  /// The payload's own time, as in Metric.
  std::uint64_t time_ms() const;
  /// The metrics that have both a name and a type. None if the payload is bad.
  MetricNames names();
  /// Visits the readings, until an error ends it. `birth` may be null. An error may quote a name.
  Status read(const MetricNames* birth, const std::function<Status(const Metric&)>& visit);

  // After read():
  /// True if it has failed because `birth` does not explain a metric.
  bool lacks_birth() const { return lacks_birth_; }
  /// The readings that it has left out: of bad quality, or historical without a time.
  std::size_t bad_metrics() const { return bad_metrics_; }

 private:
  /// The payload or the instance of a template, whose members inherit these.
  struct Parent {
    std::string prefix{};
    std::uint64_t time_ms = 0;
    bool has_own_time = false;
    bool is_historical = false;
    bool is_transient = false;
    bool is_bad = false;
  };

  Status count(const MetricNames::Entry& entry);
  Status add_names(const ProtoFields& parent, const std::string& prefix,
                   std::vector<MetricNames::Entry>& to);
  Result<MetricNames::Entry> identify(const ProtoFields& metric, const std::string& prefix);
  Status read_members(const ProtoFields& fields, const Parent& parent);
  Status read_metric(const ProtoFields& metric, Parent parent);

  std::string buffer_;
  const Result<std::string_view> plain_;
  const ProtoFields fields_;
  const MetricNames* birth_ = nullptr;
  const std::function<Status(const Metric&)>* visit_ = nullptr;
  std::size_t names_bytes_ = 0;
  std::size_t bad_metrics_ = 0;
  bool lacks_birth_ = false;
};

}  // namespace skald::sink
