#include "balancers/redundant_epoch_removal.h"

#include "balancers/guards.h"

namespace skald::balancers {

std::vector<Command> redundant_epoch_removal(const View& view) {
  std::vector<Command> commands;
  const landscape::StoreView* own = view.landscape->store(view.self);
  if (own == nullptr || !SKALD_GUARD(Guard::kRedundantAsked)) return commands;
  for (const auto& [id, range] : view.ranges()) {
    if (!own->holds.contains(id) || range.on(view.self) != nullptr) continue;
    commands.push_back({id, range.epoch, MembershipRequest{membership_of(range).voters},
                        "the range does not name this node"});
  }
  return commands;
}

}  // namespace skald::balancers
