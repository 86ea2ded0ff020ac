// The operation (operation.h) that reduces the past of a stream to a chart (mqtt/sink/chart.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/admin/operations/cluster_status.h"
#include "mqtt/admin/operations/operation.h"

namespace skald::admin {

struct ChartPoint {
  std::uint64_t from_ms = 0;  ///< the beginning of its step, since 1970
  std::uint64_t count = 0;
  double min = 0;
  double mean = 0;
  double max = 0;
  SKALD_RECORD(from_ms, count, min, mean, max)
};

struct ChartSeries {
  std::string topic;  ///< empty: all series that have no place of their own
  std::string label;  ///< the value of the field `by`
  std::vector<ChartPoint> points{};
  SKALD_RECORD(topic, label, points)
};

struct ChartPage {
  std::string stream{};
  std::string field{};
  std::uint64_t step_ms = 0;
  std::vector<ChartSeries> series{};
  std::uint64_t series_count = 0;
  std::uint64_t messages = 0;
  std::uint64_t without_field = 0;  ///< of those messages
  std::string min_topic{};
  std::string max_topic{};
  std::vector<std::string> numbers{};  ///< the fields that can be drawn
  std::vector<std::string> texts{};    ///< the others
  bool more_fields = false;            ///< these two lists are cut
  bool more = false;
  std::string next{};  ///< pass as `after`
  SKALD_RECORD(stream, field, step_ms, series, series_count, messages, without_field, min_topic,
               max_topic, numbers, texts, more_fields, more, next)
};

struct ShowChart {
  using Answer = ChartPage;
  static constexpr OperationInfo kInfo{
      .name = "chart",
      .help = "minimum, mean and maximum of a number over time, from a stream",
      .details =
          "It reads backwards for about a second. While `more` is true, ask again with `after` "
          "set to `next`, and with the `field` of the answer. Beyond the first 8 series, all "
          "others "
          "form one without a topic.",
      .role = config::Role::watch,
      .confinement = Confinement::by_tenant};

  std::string tenant;
  std::string filter;
  std::string field;
  std::string by;
  std::string since;
  std::string until;
  std::string stream;
  std::string after;
  std::uint64_t steps = 30;

  Parameters parameters();
  Status check() const;
  static std::string view(const ChartPage& answer, const ClusterStatus& status);
};

/// The first loop's answer to ShowChart. It only collects the messages, because its clients would
/// wait while it parses them.
struct ChartMessages {
  struct One {
    std::uint64_t time_ms = 0;
    std::string topic;
    std::string payload;
    SKALD_RECORD(time_ms, topic, payload)
  };

  std::vector<One> messages{};
  ChartPage page{};  ///< has only `stream`, `more` and `next`
  SKALD_RECORD(messages, page)
};

/// The work of Executor::charts. Only the node itself asks it.
struct DrawChart {
  static constexpr OperationInfo kInfo{.name = "draw_chart"};

  ShowChart question;
  ChartMessages input;

  ChartPage answer() const;
};

}  // namespace skald::admin
