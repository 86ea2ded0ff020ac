// The one rule by which holders share a budget: a holder may grow while it holds less than four
// times what is still free. These are the dynamic thresholds of switches (Choudhury and Hahne,
// 1998).
//
// One holder alone stops at 80 % of the budget, and each further one at 80 % of the rest. Nothing
// is evicted. Amounts are in the budget's unit, and are measured on the same node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace skald::tenant {

inline constexpr std::uint64_t kShareFactor = 4;

constexpr bool may_grow(std::uint64_t held, std::uint64_t free) {
  return held / kShareFactor < free;
}

/// How much a holder can add until may_grow() stops it, if nobody else grows. For the holders
/// within a tenant, the tenant's room is what is free.
constexpr std::uint64_t room_of(std::uint64_t held, std::uint64_t free) {
  if (!may_grow(held, free)) return 0;
  const std::uint64_t gap = free - held / kShareFactor;
  return gap - gap / (kShareFactor + 1);
}

/// The use of one budget on one node.
struct BudgetUse {
  std::uint64_t size = 0;  ///< 0 if the node has no such budget
  std::uint64_t free = 0;
  std::map<std::string, std::uint64_t, std::less<>> held{};  ///< by tenant; none holds 0
  std::uint64_t unlisted = 0;                                ///< what further tenants hold

  static constexpr std::size_t kListedMax = 100;
  using Holdings = std::vector<std::pair<std::uint64_t, const std::string*>>;

  /// Lists the largest tenants, and each that holds more than `free`. No other is near its share.
  void list(Holdings all) {
    const auto rest = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), kListedMax));
    std::nth_element(all.begin(), rest, all.end(),
                     [](auto a, auto b) { return a.first > b.first; });
    for (auto at = all.begin(); at != all.end(); ++at) {
      if (at < rest || at->first > free) {
        held[*at->second] += at->first;
      } else {
        unlisted += at->first;
      }
    }
  }

  bool operator==(const BudgetUse&) const = default;
};

}  // namespace skald::tenant
