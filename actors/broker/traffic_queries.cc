#include "actors/broker/traffic_queries.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <vector>

#include "actors/process/clock.h"

namespace skald::actors {

namespace {

using broker::Estimate;
using GroupKey = broker::Grouping::Key;

std::uint64_t rounded(double value) { return static_cast<std::uint64_t>(std::llround(value)); }

void keep_largest(std::vector<Estimate>& all, double Estimate::*size, std::size_t count) {
  if (all.size() <= count) return;
  std::ranges::nth_element(all, all.begin() + static_cast<std::ptrdiff_t>(count), std::greater(),
                           size);
  all.resize(count);
}

std::vector<admin::TrafficInfo> largest_rows(std::vector<Estimate> all, std::string_view tenant,
                                             const admin::TrafficQuestion& question) {
  keep_largest(all, question.is_by_bytes() ? &Estimate::bytes_per_hour : &Estimate::events_per_hour,
               question.rows_of_part());
  std::vector<admin::TrafficInfo> rows;
  for (const Estimate& one : all) {
    rows.push_back({std::string(tenant), std::string(one.name), rounded(one.events_per_hour),
                    rounded(one.bytes_per_hour), Clock::wall_time().of(one.last_ms)});
  }
  return rows;
}

}  // namespace

admin::Part busiest_of(const broker::Traffic& traffic, const admin::ShowBusiest& question,
                       const std::string& resume, mqtt::TimeMs now_ms) {
  admin::Busiest found;
  const broker::Traffic::ByTenant& all = traffic.tenants();
  const auto next = question.tenant.empty() ? all.upper_bound(resume) : all.find(question.tenant);
  if (next == all.end()) return {std::move(found), {}};
  const std::string tenant(next->first);
  const auto sums = [&](const broker::Sampler& sampler, GroupKey key) {
    return broker::estimate(sampler, {key}, question.span_ms(), now_ms);
  };
  std::vector<Estimate> clients = sums(next->second.publishes, GroupKey::client);
  for (const Estimate& one : clients) {
    found.messages_per_hour += rounded(one.events_per_hour);
    found.bytes_per_hour += rounded(one.bytes_per_hour);
  }
  found.clients = largest_rows(std::move(clients), tenant, question);
  found.topics = largest_rows(sums(next->second.publishes, GroupKey::topic), tenant, question);
  std::vector<Estimate> connects = sums(next->second.connects, GroupKey::client);
  keep_largest(connects, &Estimate::events_if_seen, question.rows_of_part());
  for (const Estimate& one : connects) {
    found.reconnects.push_back({tenant, std::string(one.name), rounded(one.events_if_seen),
                                Clock::wall_time().of(one.last_ms)});
  }
  return {std::move(found), question.tenant.empty() ? tenant : ""};
}

admin::Part topics_of(const broker::Traffic& traffic, const admin::ListTopics& question,
                      mqtt::TimeMs now_ms) {
  admin::RecentTopics found;
  if (const auto own = traffic.tenants().find(question.tenant); own != traffic.tenants().end()) {
    found.topics =
        largest_rows(broker::estimate(own->second.publishes, {GroupKey::branch, question.prefix},
                                      question.span_ms(), now_ms),
                     question.tenant, question);
  }
  return {std::move(found), {}};
}

}  // namespace skald::actors
