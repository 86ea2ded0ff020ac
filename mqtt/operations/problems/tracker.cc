#include "mqtt/operations/problems/tracker.h"

#include <algorithm>
#include <set>
#include <utility>

namespace skald::problem {

std::vector<Problem> Tracker::look(std::vector<Symptom> symptoms, Time now) {
  const auto is_old = [now](const auto& one) {
    return now.steady_ms >= one.second.last_ms + kQuietMaxMs;
  };
  for (const Symptom& one : symptoms) {
    if (!one.cause.empty()) add_to_cause(one, now);
  }
  std::erase_if(causes_, is_old);
  std::vector<Problem> all = list_causes(now);
  constexpr Kind kAnyWarning = Kind::count_;
  std::set<Key> causes;
  for (const Problem& one : all) {
    causes.insert(one.key);
    if (one.info().severity == Severity::error)
      causes.insert({kAnyWarning, one.key.tenant, one.key.subject});
  }
  const auto is_below_error = [&causes](const Key& key, const std::string& cause) {
    return info_of(key.kind).severity == Severity::warning &&
           causes.contains({kAnyWarning, key.tenant, cause});
  };
  const auto is_covered = [&](const Key& key, const std::string& cause) {
    return causes.contains(key) || causes.contains({key.kind, key.tenant, cause}) ||
           is_below_error(key, cause);
  };
  std::erase_if(all, [&](const Problem& one) { return is_below_error(one.key, one.key.subject); });
  std::erase_if(subjects_,
                [&](const auto& one) { return is_covered(one.first, one.second.cause); });
  for (Symptom& one : symptoms) {
    if (info_of(one.key.kind).threshold.subjects == 0 && !is_covered(one.key, one.cause))
      add(subjects_, one.key, one.detail, one.count, now).cause = std::move(one.cause);
  }
  std::erase_if(subjects_, is_old);
  for (auto& [key, series] : subjects_) {
    if (series.list(now.steady_ms)) all.push_back(series.problem);
  }
  return all;
}

bool Tracker::Series::list(std::uint64_t now_ms) {
  const Threshold threshold = problem.info().threshold;
  if (has_ended(now_ms) || problem.count < threshold.events ||
      last_ms - first_ms < 1000ULL * threshold.lasts_s)
    return false;
  if (has_returned) quiet_ms = std::max(quiet_ms, kEventsQuietMs);
  listed_ms = now_ms;
  return true;
}

void Tracker::add_to_cause(const Symptom& symptom, Time now) {
  const Key& key = symptom.key;
  const bool is_sum = !symptom.others.empty();
  Series& series =
      add(causes_, {key.kind, key.tenant, symptom.cause},
          (is_sum ? "" : for_example(key.subject)) + symptom.detail, symptom.count, now);
  for (const std::size_t hash :
       is_sum ? symptom.others : std::set{std::hash<std::string>()(key.subject)}) {
    if (series.affected.size() == kAffectedMax && !series.affected.contains(hash)) continue;
    Affected& one = series.affected[hash];
    if (std::exchange(one.last_ms, now.steady_ms) != now.steady_ms) ++one.looks;
  }
}

std::size_t Tracker::Series::count_affected(std::uint64_t now_ms) {
  const std::uint32_t repeats = problem.info().threshold.repeats;
  const std::uint64_t span_ms = std::max(2 * quiet_ms, repeats > 1 ? kRepeatMs : 0);
  std::erase_if(affected, [&](const auto& one) { return now_ms >= one.second.last_ms + span_ms; });
  return std::ranges::count_if(affected,
                               [&](const auto& one) { return one.second.looks >= repeats; });
}

std::vector<Problem> Tracker::list_causes(Time now) {
  std::vector<Problem> all;
  for (auto& [key, series] : causes_) {
    const std::size_t least = info_of(key.kind).threshold.subjects;
    if (least == 0 && key.subject == kOthers) continue;  // its subjects have their own sum
    const std::size_t affected = series.count_affected(now.steady_ms);
    if (affected < (least == 0 ? kMany : least)) {
      // The long past of a few subjects is no part of the problem that many may have later.
      if (now.steady_ms < series.first_ms + kRepeatMs || series.has_ended(now.steady_ms)) continue;
      series.problem.count = 0;
      series.problem.since_ms = now.wall_ms;
      series.first_ms = series.last_ms;
    } else if (series.list(now.steady_ms)) {
      all.push_back(series.problem);
      all.back().detail.insert(0, "it affects at least " + std::to_string(affected) + ", ");
    }
  }
  return all;
}

/// While the events of a tenant spill over into kOthers, no new subject gets a place. Otherwise a
/// large fleet would begin and end problems all the time.
Key Tracker::place_for(Table& table, const Key& key, std::uint64_t now_ms) {
  const auto goes_on = [&](const Key& one) {
    const auto found = table.find(one);
    return found != table.end() && !found->second.has_ended(now_ms);
  };
  if (goes_on(key)) return key;
  const Key others{key.kind, key.tenant, std::string(kOthers)};
  if (info_of(key.kind).counts_events() && goes_on(others)) return others;
  std::size_t of_kind = 0, of_tenant = 0;
  auto ended = table.end();
  for (auto at = table.lower_bound({key.kind}); at != table.end() && at->first.kind == key.kind;
       ++at) {
    ++of_kind;
    if (at->second.has_ended(now_ms)) {
      ended = at;
    } else if (at->first.tenant == key.tenant && at->first != others) {
      ++of_tenant;
    }
  }
  const Key& wanted = of_tenant < kSubjectsMax ? key : others;
  if (of_kind < kTenantsMax || table.contains(wanted)) return wanted;
  if (ended == table.end()) {
    const bool has_place = of_kind < 2 * kTenantsMax || table.contains(others);
    return has_place ? others : Key{key.kind, {}, others.subject};
  }
  table.erase(ended);
  return wanted;
}

Tracker::Series& Tracker::add(Table& table, const Key& wanted, std::string_view detail,
                              std::uint64_t count, Time now) {
  const Key key = place_for(table, wanted, now.steady_ms);
  const bool counts = info_of(key.kind).counts_events();
  const auto [at, is_new] = table.try_emplace(key);
  Series& series = at->second;
  if (series.has_ended(now.steady_ms)) {
    // Events that were too few to be listed go on counting, unless they must last, too.
    const bool goes_on = counts && info_of(key.kind).threshold.lasts_s == 0;
    if (is_new || !goes_on || series.listed_ms >= series.first_ms)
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
    series.problem.detail = key.subject == wanted.subject ? "" : for_example(wanted.subject);
    series.problem.detail += detail;
  }
  if (!counts) return series;
  series.problem.count += count;
  series.problem.last_ms = now.wall_ms;
  return series;
}

}  // namespace skald::problem
