#include "mqtt/problems/tracker.h"

#include <algorithm>
#include <utility>

namespace skald::problem {

std::vector<Problem> Tracker::look(std::vector<Symptom> symptoms, Time now) {
  for (Symptom& one : symptoms) add(std::move(one), now);
  std::erase_if(series_, [now](const auto& one) {
    return now.steady_ms >= one.second.last_ms + kQuietMaxMs;
  });
  std::vector<Problem> all;
  for (auto& [key, series] : series_) {
    const Threshold threshold = info_of(key.kind).threshold;
    if (series.has_ended(now.steady_ms) || series.problem.count < threshold.events ||
        series.last_ms - series.first_ms < 1000ULL * threshold.lasts_s)
      continue;
    if (series.has_returned) series.quiet_ms = std::max(series.quiet_ms, kEventsQuietMs);
    series.listed_ms = now.steady_ms;
    all.push_back(series.problem);
  }
  return all;
}

/// While the events of a tenant spill over into kOthers, no new subject gets a place. Otherwise a
/// large fleet would begin and end problems all the time.
Key Tracker::place_for(const Key& key, std::uint64_t now_ms) {
  const auto goes_on = [&](const Key& one) {
    const auto found = series_.find(one);
    return found != series_.end() && !found->second.has_ended(now_ms);
  };
  if (goes_on(key)) return key;
  const Key others{key.kind, key.tenant, std::string(kOthers)};
  if (info_of(key.kind).counts_events() && goes_on(others)) return others;
  std::size_t of_kind = 0, of_tenant = 0;
  auto ended = series_.end();
  for (auto at = series_.lower_bound({key.kind}); at != series_.end() && at->first.kind == key.kind;
       ++at) {
    ++of_kind;
    if (at->second.has_ended(now_ms)) {
      ended = at;
    } else if (at->first.tenant == key.tenant && at->first != others) {
      ++of_tenant;
    }
  }
  const Key& wanted = of_tenant < kSubjectsMax ? key : others;
  if (of_kind < kTenantsMax || series_.contains(wanted)) return wanted;
  if (ended == series_.end()) {
    const bool has_place = of_kind < 2 * kTenantsMax || series_.contains(others);
    return has_place ? others : Key{key.kind, {}, others.subject};
  }
  series_.erase(ended);
  return wanted;
}

void Tracker::add(Symptom symptom, Time now) {
  const Key key = place_for(symptom.key, now.steady_ms);
  const bool counts = info_of(key.kind).counts_events();
  const auto [at, is_new] = series_.try_emplace(key);
  Series& series = at->second;
  if (series.has_ended(now.steady_ms)) {
    if (is_new || !counts || series.listed_ms >= series.first_ms)
      series.problem = {.key = key, .since_ms = now.wall_ms};
    series.first_ms = now.steady_ms;
    series.has_returned =
        series.listed_ms != 0 && now.steady_ms < series.listed_ms + kEventsQuietMs;
  }
  const std::uint64_t pause_ms = is_new ? 0 : now.steady_ms - series.last_ms;
  if (is_new || pause_ms > 0) {
    if (2 * pause_ms > kEventsQuietMs)
      series.period_ms = std::min(pause_ms, std::exchange(series.long_pause_ms, pause_ms));
    series.quiet_ms =
        counts ? std::clamp(2 * std::max(pause_ms, series.period_ms), kEventsQuietMs, kQuietMaxMs)
               : kStateQuietMs;
    series.last_ms = now.steady_ms;
    series.problem.detail =
        key.subject == symptom.key.subject ? "" : for_example(symptom.key.subject);
    series.problem.detail += symptom.detail;
  }
  if (!counts) return;
  series.problem.count += symptom.count;
  series.problem.last_ms = now.wall_ms;
}

}  // namespace skald::problem
