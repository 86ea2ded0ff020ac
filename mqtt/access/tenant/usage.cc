#include "mqtt/access/tenant/usage.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"

namespace skald::tenant {

namespace {

/// Rate limits above this value are treated as unlimited, which keeps the arithmetic within 64
/// bits.
constexpr std::uint64_t kMaxRate = std::uint64_t{1} << 36;
constexpr std::size_t kFirstRate =
    static_cast<std::size_t>(config::TenantKey::total_connect_per_second) - config::kTenantSettings;
constexpr std::size_t kEndOfRates =
    static_cast<std::size_t>(config::TenantKey::total_queues) - config::kTenantSettings;
constexpr std::uint64_t kMeasureMs = 1000;
/// A rate is reported in steps of 1/64 of its limit, so light usage causes no reports.
constexpr std::uint64_t kRateSteps = 64;

/// Returns this node's share of a cluster-wide rate limit, in thousandths of a unit. `asked` holds
/// the demand of each other node. Nodes that need less than an equal share get their demand, and
/// the remainder is divided equally among the rest.
std::uint64_t part_of(std::uint64_t limit, std::vector<std::uint64_t> asked) {
  std::sort(asked.begin(), asked.end());
  std::uint64_t left = std::min(limit, kMaxRate) * 1000;
  std::uint64_t nodes = asked.size() + 1;
  for (const std::uint64_t one : asked) {
    const std::uint64_t wanted = std::min(one, kMaxRate) * 1000;
    if (wanted * nodes >= left) break;
    left -= wanted;
    --nodes;
  }
  return left / nodes;
}

}  // namespace

std::size_t Usage::index(Total total) {
  const auto at = static_cast<std::size_t>(total);
  SKALD_ASSERT(at >= config::kTenantSettings && at < config::kTenantKeys);
  return at - config::kTenantSettings;
}

Usage::Meter& Usage::meter(std::string_view tenant, Total total) {
  auto found = by_name_.find(tenant);
  if (found == by_name_.end()) {
    auto& [name, meters] = tenants_.emplace_back(tenant, Meters{});
    found = by_name_.emplace(name, &meters).first;
  }
  return (*found->second)[index(total)];
}

void Usage::changed(std::string_view tenant, const Meter& one) {
  if (one.limit == 0) return;
  is_news_ = true;
  if (changes_left_ > 0) changed_.insert(*by_name_.find(tenant));
}

const Usage::Meter* Usage::find(std::string_view tenant, Total total) const {
  const auto found = by_name_.find(tenant);
  return found == by_name_.end() ? nullptr : &(*found->second)[index(total)];
}

void Usage::set_limits(std::string_view tenant, const config::TenantSettings& settings) {
  bool has_any = false;
  for (std::size_t i = config::kTenantSettings; i < config::kTenantKeys; ++i) {
    const auto total = static_cast<Total>(i);
    meter(tenant, total).limit = static_cast<std::uint64_t>(settings.get(total));
    has_any |= settings.is_set(total);
  }
  if (!has_any) return;
  limited_.insert(*by_name_.find(tenant));
  changes_left_ = 0;
  count_others(tenant);
  is_news_ = true;
}

void Usage::clear_limits() {
  for (auto& [name, meters] : limited_) {
    for (Meter& one : *meters) one.limit = 0;
  }
  limited_.clear();
  changes_left_ = 0;
  is_news_ = true;
}

std::uint64_t Usage::used_by_all(const Meter& one) const {
  const std::uint64_t stored =
      has_all_ ? one.stored : std::max(one.stored, one.led + one.led_elsewhere);
  return one.used + one.used_elsewhere + stored;
}

bool Usage::take(std::string_view tenant, Total total, std::uint64_t amount) {
  Meter& one = meter(tenant, total);
  if (!fits(one, one.reserved + amount)) {
    ++one.refused;
    return false;
  }
  one.used += amount;
  if (total == Total::total_connections) connections_.of(tenant).add(amount);
  changed(tenant, one);
  return true;
}

bool Usage::take_connection(std::string_view tenant, bool is_shared) {
  if (!is_shared || connections_.of(tenant).room() > 0)
    return take(tenant, Total::total_connections);
  ++meter(tenant, Total::total_connections).refused;
  return false;
}

void Usage::add(std::string_view tenant, Total total) {
  Meter& one = meter(tenant, total);
  ++one.used;
  if (total == Total::total_connections) connections_.of(tenant).add(1);
  changed(tenant, one);
}

void Usage::give_back(std::string_view tenant, Total total, std::uint64_t amount) {
  Meter& one = meter(tenant, total);
  SKALD_ASSERT(one.used >= amount);
  one.used -= amount;
  if (total == Total::total_connections) connections_.of(tenant).remove(amount);
  changed(tenant, one);
}

bool Usage::reserve(std::string_view tenant, Total total, std::uint64_t amount,
                    std::uint64_t beyond) {
  Meter& one = meter(tenant, total);
  if (!fits(one, one.reserved + amount, beyond)) return false;
  one.reserved += amount;
  return true;
}

void Usage::release(std::string_view tenant, Total total, std::uint64_t amount) {
  Meter& one = meter(tenant, total);
  SKALD_ASSERT(one.reserved >= amount);
  one.reserved -= amount;
}

std::uint64_t Usage::limit(std::string_view tenant, Total total) const {
  const Meter* const one = find(tenant, total);
  return one == nullptr ? 0 : one->limit;
}

bool Usage::exhausted(std::string_view tenant, Total total, std::uint64_t amount) {
  Meter& one = meter(tenant, total);
  if (fits(one, amount)) return false;
  ++one.refused;
  return true;
}

void Usage::stored(std::string_view tenant, Total total, std::int64_t difference) {
  Meter& one = meter(tenant, total);
  one.stored += static_cast<std::uint64_t>(difference);
  SKALD_ASSERT(static_cast<std::int64_t>(one.stored) >= 0);
}

void Usage::led(std::string_view tenant, Total total, std::int64_t difference) {
  Meter& one = meter(tenant, total);
  one.led += static_cast<std::uint64_t>(difference);
  SKALD_ASSERT(static_cast<std::int64_t>(one.led) >= 0);
  changed(tenant, one);
}

bool Usage::spend(std::string_view tenant, Total rate, std::uint64_t amount, std::uint64_t now_ms) {
  Meter& one = meter(tenant, rate);
  if (one.limit == 0 || one.limit >= kMaxRate) return true;
  amount = std::min(amount, kMaxRate);
  if (one.asked == 0) asking_.insert(*by_name_.find(tenant));
  one.asked = std::min(one.asked + amount, kMostUsed);
  const auto a_second = static_cast<std::int64_t>(one.part * 1000);
  // Limit how far the token bucket can go negative. Otherwise one huge amount could block the
  // tenant for hours.
  constexpr std::int64_t kMostDebtS = 60;
  const std::uint64_t passed_ms =
      one.filled_ms == 0 ? 1000 : now_ms - std::min(now_ms, one.filled_ms);
  const std::uint64_t refill_ms = std::min<std::uint64_t>(passed_ms, (kMostDebtS + 1) * 1000);
  one.left = std::max(one.left, -kMostDebtS * a_second);
  one.left = std::min(a_second, one.left + static_cast<std::int64_t>(refill_ms * one.part));
  one.filled_ms = now_ms;
  if (one.left <= 0) {
    ++one.refused;
    return false;
  }
  one.left -= static_cast<std::int64_t>(amount * 1'000'000);
  return true;
}

// -- the other nodes of a cluster

/// Once a second, computes the demand for each rate since the last measurement.
void Usage::measure_rates(std::uint64_t now_ms) {
  if (asking_.empty()) measured_ms_ = now_ms;
  const std::uint64_t passed_ms = now_ms - std::min(now_ms, measured_ms_);
  if (passed_ms < kMeasureMs) return;
  measured_ms_ = now_ms;
  for (const auto& [name, meters] : std::exchange(asking_, {})) {
    for (std::size_t i = kFirstRate; i < kEndOfRates; ++i) {
      Meter& one = (*meters)[i];
      const std::uint64_t step = std::max<std::uint64_t>(1, one.limit / kRateSteps);
      const std::uint64_t a_second = std::exchange(one.asked, 0) * 1000 / passed_ms;
      const std::uint64_t now = (a_second + step / 2) / step * step;
      if (std::exchange(one.used, now) != now) changed(name, one);
      if (now != 0) asking_.emplace(name, meters);
    }
  }
}

std::vector<TotalUse> Usage::totals_of(const Meters& meters) {
  std::vector<TotalUse> totals;
  for (std::size_t i = 0; i < meters.size(); ++i) {
    const Meter& one = meters[i];
    if (one.limit == 0 || (one.used == 0 && one.led == 0)) continue;
    totals.push_back({static_cast<Total>(i + config::kTenantSettings), one.used, one.led});
  }
  return totals;
}

std::optional<UseNews> Usage::news(std::uint64_t now_ms) {
  measure_rates(now_ms);
  if (!std::exchange(is_news_, false)) return std::nullopt;
  UseNews news;
  if (leaves_) return news;
  news.is_whole = changed_.size() >= changes_left_;
  for (const auto& [name, meters] : news.is_whole ? limited_ : changed_) {
    std::vector<TotalUse> totals = totals_of(*meters);
    if (!totals.empty() || !news.is_whole) news.emplace_hint(news.end(), name, std::move(totals));
  }
  if (news.is_whole) {
    changed_.clear();
    constexpr std::size_t kWholeMax = 1000;  // up to so many tenants, every report is whole
    changes_left_ = limited_.size() > kWholeMax ? limited_.size() : 0;
  }
  changes_left_ -= changed_.size();
  return news;
}

void Usage::leave() { leaves_ = is_news_ = true; }

void Usage::heard(NodeId node, NodeUse use) {
  const NodeUse before = std::exchange(others_[node], std::move(use));
  const NodeUse& now = others_[node];
  for (const auto& [tenant, totals] : before) {
    if (!now.contains(tenant)) count_others(tenant);
  }
  for (const auto& [tenant, totals] : now) {
    const auto was = before.find(tenant);
    if (was == before.end() || was->second != totals) count_others(tenant);
  }
  if (now.empty()) others_.erase(node);
}

void Usage::heard_changes(NodeId node, const NodeUse& changes) {
  for (const auto& [tenant, totals] : changes) {
    if (std::exchange(others_[node][tenant], totals) != totals) count_others(tenant);
  }
}

void Usage::count_others(std::string_view tenant) {
  const auto found = limited_.find(tenant);
  if (found == limited_.end()) return;
  Meters& meters = *found->second;
  std::array<std::vector<std::uint64_t>, config::kTenantTotals> asked;
  for (Meter& one : meters) one.used_elsewhere = one.led_elsewhere = 0;
  for (const auto& [node, use] : others_) {
    const auto told = use.find(tenant);
    if (told == use.end()) continue;
    for (const TotalUse& total : told->second) {
      const std::size_t at = index(total.total);
      meters[at].used_elsewhere += total.used;
      meters[at].led_elsewhere += total.led;
      asked[at].push_back(total.used);
    }
  }
  for (std::size_t i = kFirstRate; i < kEndOfRates; ++i) {
    meters[i].part = part_of(meters[i].limit, std::move(asked[i]));
  }
}

// -- stats

std::vector<Usage::Limited> Usage::limited(std::size_t tenants_max, std::string_view first) const {
  std::vector<Limited> all;
  for (auto at = limited_.lower_bound(first); at != limited_.end() && tenants_max-- > 0; ++at) {
    const auto& [name, meters] = *at;
    for (std::size_t i = 0; i < meters->size(); ++i) {
      const Meter& one = (*meters)[i];
      if (one.limit == 0) continue;
      const auto total = static_cast<Total>(i + config::kTenantSettings);
      const std::uint64_t here = i >= kFirstRate && i < kEndOfRates ? 0 : one.used + one.stored;
      all.push_back({std::string(name), total, one.limit, here, used_by_all(one), one.refused});
    }
  }
  return all;
}

std::uint64_t Usage::in_use(std::string_view tenant, Total total) const {
  const Meter* one = find(tenant, total);
  return one == nullptr ? 0 : one->used + one->stored;
}

std::uint64_t Usage::refused(std::string_view tenant, Total total) const {
  const Meter* one = find(tenant, total);
  return one == nullptr ? 0 : one->refused;
}

}  // namespace skald::tenant
