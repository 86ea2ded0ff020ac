// Tenants' usage on one node, as the node reports it to the other nodes of its cluster.
//
// The report includes a resource (a "total") only if it has a limit and is in use. A report with
// more than kReportedMax tenants is refused.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/tenant_settings.h"

namespace skald::tenant {

struct TotalUse {
  config::TenantKey total{};
  /// For a counted resource, the amount that this node's connections hold. For a rate, the amount
  /// requested in the last second, including refused requests.
  std::uint64_t used = 0;
  /// The amount stored in ranges that the node leads.
  std::uint64_t led = 0;

  bool operator==(const TotalUse&) const = default;
};

/// The usage of each tenant, by its name.
using NodeUse = std::map<std::string, std::vector<TotalUse>, std::less<>>;

/// A report with all tenants, or only with those that have changed since the last whole one. There,
/// a tenant that uses nothing any more has no totals.
struct UseNews : NodeUse {
  bool is_whole = true;
};

/// The tenants of a file, and one for each of the operators' limits, with room to spare.
inline constexpr std::size_t kReportedMax = 20'000;

/// Upper bound of any usage on one node, so that sums stay within 64 bits.
inline constexpr std::uint64_t kMostUsed = std::uint64_t{1} << 50;

std::string encode(const NodeUse& use);
/// Skips unknown resources, which a newer release may send.
Result<NodeUse> decode_node_use(std::string_view bytes);

}  // namespace skald::tenant
