#include "mqtt/operations/admin/loop/traffic_queries.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <vector>

#include "mqtt/access/auth/base64.h"

namespace skald::admin {

namespace {

using broker::Estimate;
using GroupKey = broker::Grouping::Key;

std::uint64_t rounded(double value) { return static_cast<std::uint64_t>(std::llround(value)); }

/// Keeps the `count` items that come first in this order of their keys.
void keep_first(auto& all, std::size_t count, auto order, auto key) {
  if (all.size() <= count) return;
  std::ranges::nth_element(all, all.begin() + static_cast<std::ptrdiff_t>(count), order, key);
  all.resize(count);
}

std::vector<TrafficInfo> first_rows(std::vector<Estimate> all, std::string_view tenant,
                                    const TrafficQuestion& question, WallTime wall) {
  if (question.is_by_name()) {
    keep_first(all, question.rows_of_part(), std::less(), &Estimate::name);
  } else {
    keep_first(all, question.rows_of_part(), std::greater(),
               question.is_by_bytes() ? &Estimate::bytes_per_hour : &Estimate::events_per_hour);
  }
  std::vector<TrafficInfo> rows;
  for (const Estimate& one : all) {
    rows.push_back({std::string(tenant), std::string(one.name), rounded(one.events_per_hour),
                    rounded(one.bytes_per_hour), wall.of(one.last_ms)});
  }
  return rows;
}

}  // namespace

Part busiest_of(const broker::Traffic& traffic, const ShowBusiest& question,
                const std::string& resume, mqtt::TimeMs now_ms, WallTime wall) {
  Busiest found;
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
  found.clients = first_rows(std::move(clients), tenant, question, wall);
  found.topics = first_rows(sums(next->second.publishes, GroupKey::topic), tenant, question, wall);
  std::vector<Estimate> connects = sums(next->second.connects, GroupKey::client);
  keep_first(connects, question.rows_of_part(), std::greater(), &Estimate::events_if_seen);
  for (const Estimate& one : connects) {
    found.reconnects.push_back(
        {tenant, std::string(one.name), rounded(one.events_if_seen), wall.of(one.last_ms)});
  }
  return {std::move(found), question.tenant.empty() ? tenant : ""};
}

Part topics_of(const broker::Traffic& traffic, const ListTopics& question, mqtt::TimeMs now_ms,
               WallTime wall) {
  RecentTopics found;
  if (const auto own = traffic.tenants().find(question.tenant); own != traffic.tenants().end()) {
    found.topics =
        first_rows(broker::estimate(own->second.publishes, {GroupKey::branch, question.prefix},
                                    question.span_ms(), now_ms),
                   question.tenant, question, wall);
  }
  return {std::move(found), {}};
}

Part latest_of(const broker::Traffic& traffic, const ListLatest& question, WallTime wall) {
  Latest found;
  const std::size_t most = rows_of(question.limit) + 1;
  auto all =
      traffic.values().find(question.tenant, {question.filter, question.contains, question.client},
                            question.by == "name" ? SIZE_MAX : most);
  keep_first(all, most, std::less(), &broker::LastValues::Value::topic);
  for (const broker::LastValues::Value* one : all) {
    const bool is_text = is_plain_text(one->payload, "\n\r\t");
    found.messages.push_back({one->topic, one->client_id,
                              is_text ? one->payload : auth::base64(one->payload, true),
                              is_text ? "text" : "base64", one->bytes, wall.of(one->at_ms)});
  }
  return {std::move(found), {}};
}

}  // namespace skald::admin
