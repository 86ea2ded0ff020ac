// The operation (operation.h) that reduces the past of a stream to a chart
// (mqtt/connectors/sink/chart.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"

namespace skald::admin {

struct ChartPoint {
  std::uint64_t from_ms = 0;  ///< the beginning of its step, in ms since 1970
  std::uint64_t count = 0;    ///< the number of values in the step
  double min = 0;             ///< the least of them
  double mean = 0;            ///< their mean
  double max = 0;             ///< the greatest of them
  SKALD_RECORD(from_ms, count, min, mean, max)
};

struct ChartSeries {
  std::string topic;                 ///< its topic; empty for the series that sums up all others
  std::string label;                 ///< the values of the fields in `by`
  std::vector<ChartPoint> points{};  ///< one for each step that has values
  SKALD_RECORD(topic, label, points)
};

struct ChartPage {
  std::string stream{};                ///< the stream that was read
  std::string field{};                 ///< the number that is drawn
  std::uint64_t step_ms = 0;           ///< the length of a step
  std::vector<ChartSeries> series{};   ///< one for each topic and label
  std::uint64_t series_count = 0;      ///< the number of series that were found
  std::uint64_t messages = 0;          ///< the number of messages that were read
  std::uint64_t without_field = 0;     ///< those of them that lack the number
  std::string min_topic{};             ///< the topic of the least value
  std::string max_topic{};             ///< the topic of the greatest value
  std::vector<std::string> numbers{};  ///< the fields that can be drawn
  std::vector<std::string> texts{};    ///< the fields that are no numbers
  bool more_fields = false;            ///< these two lists are cut
  bool more = false;                   ///< there are more rows
  std::string next{};                  ///< pass it as `after` to get the next page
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

/// Too slow for a loop.
ChartPage draw_chart(const ShowChart& question, const ChartMessages& input);

}  // namespace skald::admin
