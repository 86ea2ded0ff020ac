#include "balancers/cluster/margin.h"

#include <algorithm>

#include "kv/host/store_id.h"

namespace skald::cluster {

std::int64_t margin_of(const Landscapes& landscapes, const std::set<NodeId>& able) {
  std::int64_t least = std::ssize(able);
  for (const StoreKind store : kStoreKinds) {
    if (landscapes.ranges(store).empty()) least = std::min<std::int64_t>(least, -1);
    for (const auto& one : landscapes.ranges(store)) {
      const raft::Config config = config_of(one.second);
      const auto is_able = [&](ReplicaId voter) {
        const NodeId node = node_of(one.second.find(voter)->store);
        return able.contains(node) && !landscapes.awaits_snapshot(node, store, one.first);
      };
      for (const std::vector<ReplicaId>* voters : {&config.voters, &config.outgoing}) {
        if (voters->empty()) continue;
        const std::int64_t there = std::ranges::count_if(*voters, is_able);
        least = std::min(least, there - (std::ssize(*voters) / 2 + 1));
      }
    }
  }
  return least;
}

}  // namespace skald::cluster
