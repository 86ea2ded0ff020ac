#include "mqtt/operations/admin/operations/chart.h"

#include <cstdio>

#include "config/keys.h"
#include "mqtt/connectors/sink/chart.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {
namespace {

std::string real_text(double number) {
  char text[32];
  std::snprintf(text, sizeof text, "%.10g", number);
  return text;
}

}  // namespace

ChartPage draw_chart(const ShowChart& question, const ChartMessages& input) {
  sink::Chart chart({question.field, question.by, question.steps});
  for (const auto& [time_ms, topic, payload] : input.messages) chart.add(time_ms, topic, payload);
  const sink::Chart::Summary& all = chart.summary();
  ChartPage page{.stream = input.page.stream,
                 .field = all.field,
                 .step_ms = all.step_ms,
                 .series_count = all.series_count,
                 .messages = all.messages,
                 .without_field = all.messages - all.total.count,
                 .min_topic = all.min_topic,
                 .max_topic = all.max_topic,
                 .numbers = all.numbers.all(),
                 .texts = all.texts.all(),
                 .more_fields = all.numbers.is_cut || all.texts.is_cut};
  const auto add = [&page](const sink::Chart::SeriesName& name, const sink::Chart::Steps& steps) {
    page.series.push_back({name.first, name.second});
    for (const auto& [from_ms, one] : steps)
      page.series.back().points.push_back({from_ms, one.count, one.min, one.mean, one.max});
  };
  for (const auto& [name, steps] : all.series) add(name, steps);
  if (!all.others.empty()) add({}, all.others);
  page.more = input.page.more;
  page.next = input.page.next;
  return page;
}

Parameters ShowChart::parameters() {
  return {tenant_parameter(tenant),
          {"filter", as_string(&filter), "filter", "a topic, or a topic filter such as sensors/#",
           kRequired},
          {"field", text_up_to(&field, sink::Chart::kNameBytes), "--field",
           "the number, by its JSON keys joined with _; a bare one is `value`"},
          {"by", text_up_to(&by, sink::Chart::kByBytes), "--by",
           "comma-separated fields that tell the senders of one topic apart"},
          {"since", as_word(&since), "--since",
           "an age such as 90s, 15m, 24h or 7d, or 2026-01-31T12:00:00Z"},
          {"until", as_word(&until), "--until", "likewise; the messages before it"},
          {"stream", as_name(&stream), "--stream",
           "read this stream, even if it has only a part of the filter"},
          {"after", as_cursor(&after), "--after", "`next` of the previous page"},
          {"steps", between(&steps, 2, kRowsMax), "--steps", "the most steps, from 2 to 1000"}};
}

Status ShowChart::check() const { return check_topics_filter(filter); }

std::string ShowChart::view(const ChartPage& answer, const ClusterStatus&) {
  Rows rows = {{"TOPIC", "FROM (UTC)", "COUNT", "MIN", "MEAN", "MAX"}};
  for (const ChartSeries& one : answer.series) {
    const std::string name =
        one.topic.empty() ? "(all others)" : one.topic + (one.label.empty() ? "" : " ") + one.label;
    for (const ChartPoint& point : one.points) {
      rows.push_back({config::escaped(name), time_text(point.from_ms), std::to_string(point.count),
                      real_text(point.min), real_text(point.mean), real_text(point.max)});
    }
  }
  std::string text = answer.series.empty() ? "" : table(rows);
  text += std::to_string(answer.messages - answer.without_field) + " of " +
          std::to_string(answer.messages) + " messages have " +
          (answer.field.empty() ? "a number" : "the number " + config::quoted(answer.field)) +
          ".\n";
  if (!answer.numbers.empty())
    text +=
        "Numbers: " + config::list_text(answer.numbers) + (answer.more_fields ? " ...\n" : "\n");
  return text + (answer.more ? "There are earlier ones: --after " + answer.next + "\n" : "");
}

}  // namespace skald::admin
