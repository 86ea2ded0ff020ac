#include "mqtt/tenant/node_use.h"

#include <algorithm>

#include "config/base/coding.h"
#include "config/limits.h"

namespace skald::tenant {

namespace {

using config::TenantKey;

constexpr std::uint8_t kVersion = 1;

/// Returns the number that identifies a total in a report. These numbers must never change, so add
/// new totals at the end of TenantKey.
constexpr std::uint8_t number_of(TenantKey total) {
  return static_cast<std::uint8_t>(static_cast<std::size_t>(total) - config::kTenantSettings);
}
static_assert(number_of(TenantKey::total_connections) == 0);
static_assert(number_of(TenantKey::total_retain_topics) == 8);
static_assert(number_of(TenantKey::total_retain_match_bytes_per_second) == 20);
static_assert(number_of(TenantKey::total_queue_bytes) == 22);

std::vector<TotalUse> read_totals(Reader& reader) {
  std::vector<TotalUse> totals;
  for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
    const std::size_t number = reader.u8();
    const std::uint64_t used = reader.varint();
    const std::uint64_t led = reader.varint();
    if (used > kMostUsed || led > kMostUsed) reader.fail();
    if (number >= config::kTenantTotals) continue;
    totals.push_back({static_cast<TenantKey>(number + config::kTenantSettings), used, led});
  }
  return totals;
}

}  // namespace

std::string encode(const NodeUse& use) {
  std::string bytes;
  put_u8(bytes, kVersion);
  for (const auto& [tenant, totals] : use) {
    put_bytes(bytes, tenant);
    put_varint(bytes, totals.size());
    for (const TotalUse& one : totals) {
      put_u8(bytes, number_of(one.total));
      put_varint(bytes, std::min(one.used, kMostUsed));
      put_varint(bytes, std::min(one.led, kMostUsed));
    }
  }
  return bytes;
}

Result<NodeUse> decode_node_use(std::string_view bytes) {
  Reader reader(bytes);
  reader.version(kVersion);
  NodeUse use;
  while (reader.ok() && !reader.done()) {
    const std::string_view tenant = reader.bytes();
    if (use.size() >= config::kMaxTenants) reader.fail();
    use.insert_or_assign(std::string(tenant), read_totals(reader));
  }
  if (reader.newer_version() != 0) return Error{"use of tenants: told by a later release"};
  if (!reader.ok()) return Error{"use of tenants: cannot be read"};
  return use;
}

}  // namespace skald::tenant
