#include "mqtt/operations/admin/operations/recovery.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "kv/range/descriptor.h"

namespace skald::admin {

std::vector<RecoverRange> copies_to_go_on(const std::vector<RangeInfo>& lost,
                                          const std::vector<CopyInfo>& copies) {
  // Compare generations first, then term and index. Each recovery starts a new generation. So if
  // the range was recovered before, copies that took part in that recovery win over those that
  // missed it.
  const auto progress = [](const CopyInfo& copy) {
    const range::Epoch epoch{copy.conf_ver, 0};
    return std::tuple(epoch.generation(), copy.term, copy.last, ~copy.node.value);
  };
  std::vector<RecoverRange> chosen;
  for (const RangeInfo& range : lost) {
    std::vector<CopyInfo> here;
    std::ranges::copy_if(copies, std::back_inserter(here),
                         [&](const CopyInfo& copy) { return copy.range == range.id; });
    if (here.empty() || std::ranges::any_of(here, &CopyInfo::led)) continue;
    const CopyInfo& most = *std::ranges::max_element(here, {}, progress);
    chosen.push_back({range.store, range.id, most.node});
  }
  std::stable_partition(chosen.begin(), chosen.end(),
                        [](const auto& one) { return one.store != "dist"; });
  return chosen;
}

}  // namespace skald::admin
