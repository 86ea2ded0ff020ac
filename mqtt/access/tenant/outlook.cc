#include "mqtt/access/tenant/outlook.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

namespace skald::tenant {

namespace {

constexpr std::uint64_t kShortestTrendMs = 3000;
constexpr double kLongestOutlookS = 365 * 86400;

void keep_earlier(std::optional<std::uint64_t>& known, std::optional<std::uint64_t> other) {
  if (other) known = std::min(known.value_or(UINT64_MAX), *other);
}

std::uint64_t room_left(const TenantOutlook& one) {
  return one.share - std::min(one.share, one.held);
}

std::vector<TenantOutlook> shares_in(const BudgetUse& use, BudgetReading::Rule rule) {
  std::uint64_t free = use.free, counted_max = UINT64_MAX;
  if (rule == BudgetReading::Rule::live) {
    counted_max = share_of(0, use.size);
    free = use.size - std::min(use.size, use.unlisted);
    for (const auto& [tenant, held] : use.held) free -= std::min({free, held, counted_max});
  }
  std::vector<TenantOutlook> all;
  for (const auto& [tenant, held] : use.held) {
    const bool rests = rule == BudgetReading::Rule::rests;
    all.push_back(
        {tenant, held, rests ? held + free : share_of(std::min(held, counted_max), free)});
  }
  return all;
}

}  // namespace

std::optional<std::uint64_t> Trend::note(std::uint64_t now_ms, std::uint64_t room) {
  const Reading now{now_ms, room};
  if (!windows_)
    windows_ = std::array{Window{60'000, 0, now, now}, Window{3'600'000, 1'800'000, now, now}};
  std::optional<std::uint64_t> left_s;
  for (Window& window : *windows_) {
    if (now_ms - window.middle.ms >= window.span_ms / 2)
      window.begin = std::exchange(window.middle, now);
    const std::uint64_t passed_ms = now_ms - window.begin.ms;
    if (passed_ms < kShortestTrendMs || window.begin.room <= room) continue;
    const double seconds = static_cast<double>(room) *
                           static_cast<double>(std::max(passed_ms, window.least_ms)) / 1e3 /
                           static_cast<double>(window.begin.room - room);
    if (seconds <= kLongestOutlookS)
      keep_earlier(left_s, static_cast<std::uint64_t>(std::max(1.0, std::round(seconds))));
  }
  return left_s;
}

BudgetOutlook Outlook::note(std::uint64_t now_ms, const BudgetReading& reading) {
  std::map<std::string, TenantOutlook> tenants;
  for (const BudgetUse& part : reading.parts) {
    for (const TenantOutlook& one : shares_in(part, reading.rule)) {
      TenantOutlook& known = tenants.try_emplace(one.tenant, one).first->second;
      if (room_left(one) < room_left(known)) known = one;
    }
  }
  Trends& trends = budgets_[reading.name];
  std::erase_if(trends.tenants, [&](const auto& one) { return !tenants.contains(one.first); });

  const BudgetUse& fullest = *std::ranges::min_element(reading.parts, {}, &BudgetUse::free);
  BudgetOutlook budget{reading.name, reading.is_bytes, fullest.size, fullest.free,
                       trends.free.note(now_ms, fullest.free)};
  if (fullest.free == 0) budget.full_in_s = 0;
  for (auto& [name, one] : tenants) {
    one.full_in_s = trends.tenants[name].note(now_ms, room_left(one));
    if (is_used_up(one.held, one.share)) one.full_in_s = 0;
    keep_earlier(budget.full_in_s, one.full_in_s);
    budget.tenants.push_back(std::move(one));
  }
  std::ranges::stable_sort(budget.tenants, std::greater(), &TenantOutlook::held);
  return budget;
}

std::vector<Bottleneck> bottlenecks(const std::vector<StorageBudgets::NodeBudgets>& nodes,
                                    bool works) {
  std::vector<Bottleneck> found;
  for (const bool is_disk : {true, false}) {
    std::multimap<std::pair<std::uint64_t, std::string>, const BudgetUse*> by_free;
    for (std::size_t i = works || nodes.size() == 1 ? 0 : 1; i < nodes.size(); ++i) {
      if (is_disk && !nodes[i].disk) continue;
      const BudgetUse& use = is_disk ? *nodes[i].disk : nodes[i].memory;
      if (use.size < StorageBudgets::kUnlimited)
        by_free.emplace(std::pair(use.free, nodes[i].name), &use);
    }
    std::set<std::string> named;
    for (const auto& [key, use] : by_free) {
      Bottleneck one{is_disk ? kDiskBudget : kStoredMemoryBudget, key.second, use->free};
      for (const auto& [tenant, held] : use->held) {
        if (is_used_up(held, share_of(held, use->free)) && named.insert(tenant).second)
          one.full_tenants.push_back(tenant);
      }
      if (use == by_free.begin()->second || !one.full_tenants.empty()) found.push_back(one);
    }
  }
  return found;
}

}  // namespace skald::tenant
