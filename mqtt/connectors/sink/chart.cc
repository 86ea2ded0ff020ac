#include "mqtt/connectors/sink/chart.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "config/base/text.h"
#include "config/base/utf8.h"
#include "mqtt/connectors/sink/readings.h"

namespace skald::sink {
namespace {

/// Up to a day; from there on, steps double.
constexpr std::uint64_t kStepLengthsMs[] = {
    10,      100,     500,       1000,      2000,      10'000,     30'000,     60'000,
    120'000, 600'000, 1'800'000, 3'600'000, 7'200'000, 21'600'000, 43'200'000, 86'400'000};

/// Time goes into values rather than bytes, and a payload can have a value in every second byte.
/// So each value costs this much, and a payload with more values is not read.
constexpr std::size_t kValueCost = 256;
constexpr std::size_t kPayloadValuesMax = 1 << 15;

std::string_view field_name(std::string_view path) { return path.empty() ? "value" : path; }

/// True if a part of the path is an index.
bool lies_in_array(std::string_view path) {
  bool is_index = false;  // the part so far
  char before = '_';
  for (const char c : path) {
    if (c == '_' && is_index) break;
    is_index = c >= '0' && c <= '9' && (is_index || before == '_');
    before = c;
  }
  return is_index;
}

/// True for the usual names of numbers that describe the message, and measure nothing.
bool is_metadata(std::string_view path) {
  constexpr std::string_view kWords[] = {
      "id", "ts", "tst", "time", "timestamp", "seq", "sequencenumber", "type", "uatype", "channel"};
  const std::string word = lower_case(path.substr(path.rfind('_') + 1));
  return std::ranges::count(kWords, word) > 0 || path.ends_with("Id") || word.ends_with("version");
}

std::string likeliest_reading(std::string_view payload) {
  std::string best;
  std::pair<bool, bool> best_rank;
  visit_payload(payload, [&](std::string_view path, const Value& value) {
    if (path.size() > Chart::kNameBytes || !reading_of(value)) return;
    const std::pair rank(is_metadata(path), lies_in_array(path));
    if (!best.empty() && rank >= best_rank) return;
    best = field_name(path);
    best_rank = rank;
  });
  return best;
}

void add_steps(Chart::Steps& to, const Chart::Steps& from, std::uint64_t step_ms) {
  for (const auto& [time_ms, step] : from) to[time_ms - time_ms % step_ms].add(step);
}

}  // namespace

void Chart::Step::add(const Step& more) {
  min = count == 0 ? more.min : std::min(min, more.min);
  max = count == 0 ? more.max : std::max(max, more.max);
  count += more.count;
  // A sum of the numbers could overflow.
  const double share = static_cast<double>(more.count) / static_cast<double>(count);
  mean = std::clamp(mean * (1 - share) + more.mean * share, min, max);
}

void Chart::Names::add(std::string_view name) {
  auto& names = lies_in_array(name) ? inside : outside;
  if (names.contains(name)) return;
  if (outside.size() + inside.size() == kNamesMax) {
    is_cut = true;
    if (&names == &inside || inside.empty()) return;
    inside.erase(std::prev(inside.end()));
  }
  names.emplace(name);
}

std::vector<std::string> Chart::Names::all() const {
  std::vector<std::string> names(outside.begin(), outside.end());
  names.insert(names.end(), inside.begin(), inside.end());
  return names;
}

Chart::Chart(Options options)
    : options_(std::move(options)),
      by_{options_.by},  // the name of a single field may have a comma
      summary_{options_.field} {
  for (const std::string_view name : pieces_of(options_.by, ',')) by_.emplace(name);
}

std::size_t Chart::cost_of(std::string_view topic, std::string_view payload) {
  const std::size_t values = payload.size() > kPayloadBytes ? 1 : values_in(payload);
  return 4 * (topic.size() + payload.size()) + kValueCost * std::min(values, kPayloadValuesMax);
}

void Chart::add(std::uint64_t time_ms, std::string_view topic, std::string_view payload) {
  ++summary_.messages;
  if (payload.size() > kPayloadBytes || values_in(payload) > kPayloadValuesMax) return;
  if (summary_.field.empty()) summary_.field = likeliest_reading(payload);
  name_.first = topic;
  name_.second.clear();
  std::optional<double> found;
  visit_payload(payload, [this, &found](std::string_view path, const Value& value) {
    const std::optional<double> number = reading_of(value);
    Names& names = number ? summary_.numbers : summary_.texts;
    if (path.size() > kNameBytes) {
      names.is_cut = true;
      return;
    }
    const std::string_view name = field_name(path);
    if (number || !path.empty()) names.add(name);
    if (!found && name == summary_.field) found = number;
    if (std::string& label = name_.second; label.size() < kNameBytes && by_.contains(name)) {
      if (!label.empty()) label += ' ';
      label += whole_characters(value.bytes, kNameBytes - label.size());
    }
  });
  if (found) plot(time_ms, *found);
}

void Chart::plot(std::uint64_t time_ms, double number) {
  const Step one{1, number, number, number};
  Step& total = summary_.total;
  if (total.count == 0 || number < total.min) summary_.min_topic = name_.first;
  if (total.count == 0 || number > total.max) summary_.max_topic = name_.first;
  total.add(one);
  const std::hash<std::string> hash;
  if (counted_.size() < kCountedMax) counted_.insert(31 * hash(name_.first) + hash(name_.second));
  summary_.series_count = counted_.size();
  widen_to(time_ms);
  steps_of_series()[time_ms - time_ms % summary_.step_ms].add(one);
}

void Chart::widen_to(std::uint64_t time_ms) {
  first_ms_ = std::min(first_ms_, time_ms);
  last_ms_ = std::max(last_ms_, time_ms);
  for (std::uint64_t& step_ms = summary_.step_ms;
       last_ms_ / step_ms - first_ms_ / step_ms >= options_.steps;) {
    const auto* const longer = std::ranges::upper_bound(kStepLengthsMs, step_ms);
    step_ms = longer == std::end(kStepLengthsMs) ? 2 * step_ms : *longer;
    for (auto& [name, steps] : summary_.series) add_steps(steps, std::exchange(steps, {}), step_ms);
    add_steps(summary_.others, std::exchange(summary_.others, {}), step_ms);
  }
}

Chart::Steps& Chart::steps_of_series() {
  auto& all = summary_.series;
  if (all.size() == kSeriesMax && !all.contains(name_)) {
    const auto last = std::prev(all.end());
    if (last->first < name_) return summary_.others;
    add_steps(summary_.others, last->second, summary_.step_ms);
    all.erase(last);
  }
  return all[name_];
}

}  // namespace skald::sink
