#include "balancers/unreachable_replica_removal.h"

#include <utility>

namespace skald::balancers {

std::vector<Command> unreachable_replica_removal(const View& view) {
  std::vector<Command> commands;
  for (const auto& [id, range] : view.ranges()) {
    const Membership now = membership_of(range);
    if (now.is_changing) continue;
    Membership next = now;
    for (const range::Replica& replica : range.replicas) {
      const landscape::StoreView* store = view.landscape->store(replica.store);
      const bool is_missing =
          store != nullptr && view.is_alive(replica.store) && !store->holds.contains(id);
      if (!is_missing) continue;
      next.voters.erase(replica.store);
      next.learners.erase(replica.store);
    }
    if (next == now || next.voters.empty()) continue;
    change_replicas(commands, range, {std::move(next.voters), std::move(next.learners)},
                    "a node has lost its replica");
  }
  return commands;
}

}  // namespace skald::balancers
