#include "mqtt/access/tenant/node_use.h"

#include <algorithm>

#include "config/base/fields.h"

namespace skald::tenant {

namespace {

using config::TenantKey;

constexpr Format kReport{1, "use of tenants"};

/// Returns the number that identifies a total in a report. These numbers must never change, so add
/// new totals at the end of TenantKey.
constexpr std::uint8_t number_of(TenantKey total) {
  return static_cast<std::uint8_t>(static_cast<std::size_t>(total) - config::kTenantSettings);
}
static_assert(number_of(TenantKey::total_connections) == 0);
static_assert(number_of(TenantKey::total_retain_topics) == 8);
static_assert(number_of(TenantKey::total_retain_match_bytes_per_second) == 20);
static_assert(number_of(TenantKey::total_queue_bytes) == 22);

using Report = std::vector<std::pair<std::string_view, std::vector<TotalUse>>>;

/// An unknown total is read as TotalUse{}, whose key is no total.
void total_fields(auto& f, TotalUse& one) {
  std::uint8_t number = number_of(one.total);
  std::uint64_t used = std::min(one.used, kMostUsed), led = std::min(one.led, kMostUsed);
  f.fixed(number);
  f(used, led);
  f.check(used <= kMostUsed && led <= kMostUsed);
  if (f.reads() && number < config::kTenantTotals)
    one = {static_cast<TenantKey>(number + config::kTenantSettings), used, led};
}

void report_fields(auto& f, Report& report) {
  f.list_to_end(report, [&](auto& tenant) {
    f.check(report.size() <= kReportedMax);
    f(tenant.first);
    f.list(tenant.second, [&f](TotalUse& one) { total_fields(f, one); });
  });
}

}  // namespace

std::string encode(const NodeUse& use) {
  Report report(use.begin(), use.end());
  return kReport.encode(kNoLevel, [&](auto& f) { report_fields(f, report); });
}

Result<NodeUse> decode_node_use(std::string_view bytes) {
  Report report;
  const Status read = kReport.read(bytes, [&](auto& f) { report_fields(f, report); });
  SKALD_RETURN_IF_ERROR(read);
  NodeUse use;
  for (auto& [tenant, totals] : report) {
    std::erase(totals, TotalUse{});
    use.insert_or_assign(std::string(tenant), std::move(totals));
  }
  return use;
}

}  // namespace skald::tenant
