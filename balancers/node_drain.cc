#include "balancers/node_drain.h"

#include <map>
#include <set>

namespace skald::balancers {

using range::StoreId;

std::vector<Command> node_drain(const View& view) {
  std::set<StoreId> drained;
  // The stores that may take over a leadership, each with the number of ranges that it leads.
  std::map<StoreId, std::size_t> leads;
  for (const StoreInfo& seen : view.stores) {
    if (seen.drains) drained.insert(seen.store);
    if (!seen.drains && !seen.leaves && seen.silent_us == 0) leads[seen.store] = 0;
  }
  if (drained.empty()) return {};
  for (const auto& [id, range] : view.ranges()) {
    const auto leader = leads.find(view.leader_of(id));
    if (leader != leads.end()) ++leader->second;
  }
  const auto cost = [&view](const auto& one) {
    return std::pair(!view.is_in_leader_zone(one.first), one.second);
  };
  std::vector<Command> commands;
  for (const auto& [id, range] : view.ranges()) {
    const Membership membership = membership_of(range);
    if (!drained.contains(view.leader_of(id)) || membership.is_changing) continue;
    auto next = leads.end();
    for (const StoreId voter : membership.voters) {
      const auto one = leads.find(voter);
      if (one == leads.end()) continue;
      if (next == leads.end() || cost(*one) < cost(*next)) next = one;
    }
    if (next == leads.end()) continue;
    ++next->second;
    commands.push_back({id, range.epoch, range::TransferTo{next->first},
                        view.name_of(view.leader_of(id)) + " is drained, or its disk is slow"});
  }
  return commands;
}

}  // namespace skald::balancers
