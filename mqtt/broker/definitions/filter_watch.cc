#include "mqtt/broker/definitions/filter_watch.h"

#include <utility>

#include "config/keys.h"
#include "config/problems/kinds.h"
#include "config/sinks.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

/// Only operators see the problems of sinks.
static problem::Key key_of_misses(std::string_view tenant, std::string_view id) {
  constexpr problem::Kind kMisses = problem::Kind::filter_misses;
  const std::string name = config::escaped(queue::name_in(id));
  const queue::Kind kind = queue::kind_of(id);
  if (kind == queue::Kind::sink)
    return {kMisses, {}, "sink " + name.substr(config::kSinkQueue.size())};
  return {kMisses, std::string(tenant),
          (kind == queue::Kind::stream ? "stream " : "queue ") + name};
}

void FilterWatch::look(std::vector<problem::Symptom>& to) {
  if (loop_.now_ms < looked_ms_ + kPeriodMs) return;
  auto before = std::exchange(tenants_, {});
  for (const auto& [name, traffic] : traffic_.tenants()) {
    const std::string tenant(name);
    const auto& samples = traffic.publishes.samples();
    const bool is_idle = samples.empty() || samples.back().at_ms < looked_ms_;
    if (is_idle && !before.contains(tenant)) continue;
    Changes changes = follow(tenant, std::move(before[tenant]));
    if (!changes.empty())
      judge(tenant, traffic.publishes, tenants_[tenant] = std::move(changes), to);
  }
  looked_ms_ = loop_.now_ms;
}

/// A route has only its first and its present filter, so the loop remembers those between them.
FilterWatch::Changes FilterWatch::follow(std::string_view tenant, Changes before) {
  Changes changes;
  const auto take = [&](const std::vector<const dist::QueueReceiver*>& routes) {
    for (const dist::QueueReceiver* route : routes) {
      if (route->filter.empty()) continue;
      const mqtt::TimeMs at_ms = (route->incarnation >> inbox::kIncarnationBits) / 1000;
      Change& change = changes[route->queue] = std::move(before[route->queue]);
      if (change.filter == route->filter) continue;
      std::string old_filter = change.filter;
      if (change.filter.empty()) {
        if (at_ms >= started_ms_) old_filter = queue::filter_of(route->queue, {});
      } else if (!change.is_fed && !change.old_filter.empty() && at_ms < change.at_ms + kWatchMs) {
        old_filter = change.old_filter;  // one wrong filter may follow another
      }
      // The broker's own topics are not sampled.
      change = {route->filter, std::move(old_filter), at_ms, route->filter.starts_with('$')};
    }
  };
  take(loop_.dispatch.declared(tenant));
  take(loop_.dispatch.streams(tenant));
  return changes;
}

void FilterWatch::judge(std::string_view tenant, const Sampler& publishes, Changes& changes,
                        std::vector<problem::Symptom>& to) {
  const auto& samples = publishes.samples();
  std::size_t watched = 0;
  for (auto& [id, change] : changes) {
    if (loop_.now_ms >= change.at_ms + kWatchMs) continue;
    if (++watched > kWatchedMax) return;
    double missed = 0;
    std::string_view example;
    for (auto one = samples.rbegin();
         !change.is_fed && one != samples.rend() && one->at_ms >= looked_ms_; ++one) {
      const std::string_view name = topic::destination_of(one->topic);
      change.is_fed = topic::matches(change.filter, name);
      if (change.old_filter.empty() || !topic::matches(change.old_filter, name)) continue;
      missed += one->weight;
      example = name;
    }
    if (change.is_fed) {
      to.push_back({.key = key_of_misses(tenant, id), .refutes = true});
    } else if (missed > 0) {
      to.push_back({key_of_misses(tenant, id),
                    "no sampled publish matches its filter " + problem::shown(change.filter) +
                        ", but its old filter " + problem::shown(change.old_filter) +
                        " still has messages, such as on " + problem::shown(example),
                    static_cast<std::uint64_t>(missed)});
    }
  }
}

}  // namespace skald::broker
