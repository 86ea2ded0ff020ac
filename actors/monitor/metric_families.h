// Collects metrics, and formats them in the Prometheus text format.
#pragma once

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/state/log_stats.h"
#include "config/base/stat.h"

namespace skald::actors {

using Label = prometheus::ClientMetric::Label;
using Labels = std::vector<Label>;

class Families {
 public:
  /// Adds a sample of each stat to the family of its name.
  void add(const Labels& labels, const StatList& stats) {
    for (const Stat& stat : stats)
      sample(family_of(stat), labels, static_cast<double>(stat.value) / stat.per_unit);
  }
  /// Lists the families of these stats, even if they get no sample.
  void declare(const StatList& stats) {
    for (const Stat& stat : stats) family_of(stat);
  }
  void begin(std::string name, std::string help, bool counter) {
    families_.push_back(
        {.name = std::move(name),
         .help = std::move(help),
         .type = counter ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge,
         .metric = {}});
  }
  void value(Labels labels, std::uint64_t value) {
    number(std::move(labels), static_cast<double>(value));
  }
  void number(Labels labels, double value) { sample(families_.back(), std::move(labels), value); }
  void latency(std::string name, std::string help, const LogStats& log) {
    families_.push_back({.name = std::move(name),
                         .help = std::move(help),
                         .type = prometheus::MetricType::Histogram,
                         .metric = {}});
    prometheus::ClientMetric metric;
    for (std::size_t i = 0; i < log.syncs.size(); ++i) {
      const bool last = i == LogStats::kBoundsUs.size();
      metric.histogram.sample_count += log.syncs[i].load(std::memory_order_relaxed);
      const double bound =
          last ? std::numeric_limits<double>::infinity() : LogStats::kBoundsUs[i] / 1e6;
      metric.histogram.bucket.push_back({metric.histogram.sample_count, bound});
    }
    metric.histogram.sample_sum =
        static_cast<double>(log.sync_us.load(std::memory_order_relaxed)) / 1e6;
    families_.back().metric.push_back(std::move(metric));
  }
  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  prometheus::MetricFamily& family_of(const Stat& stat) {
    const auto [at, is_new] = places_.try_emplace(stat.name, families_.size());
    if (is_new) begin(stat.name, stat.help, at->first.ends_with("_total"));
    return families_[at->second];
  }
  static void sample(prometheus::MetricFamily& family, Labels labels, double value) {
    prometheus::ClientMetric& metric = family.metric.emplace_back();
    metric.label = std::move(labels);
    metric.counter.value = metric.gauge.value = value;
  }

  std::map<std::string_view, std::size_t> places_;  // in families_, by name
  std::vector<prometheus::MetricFamily> families_;
};

}  // namespace skald::actors
