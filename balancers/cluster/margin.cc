#include "balancers/cluster/margin.h"

#include <algorithm>
#include <limits>

namespace skald::cluster {

std::int64_t margin_of(const balancers::Ranges& ranges, const std::set<range::StoreId>& able) {
  std::int64_t least = ranges.empty() ? -1 : std::numeric_limits<std::int64_t>::max();
  for (const auto& one : ranges) {
    const range::Descriptor& range = one.second;
    const raft::Config config = config_of(range);
    for (const std::vector<ReplicaId>* voters : {&config.voters, &config.outgoing}) {
      if (voters->empty()) continue;
      const std::int64_t there = std::ranges::count_if(
          *voters, [&](ReplicaId voter) { return able.contains(range.find(voter)->store); });
      least = std::min(least, there - (std::ssize(*voters) / 2 + 1));
    }
  }
  return least;
}

}  // namespace skald::cluster
