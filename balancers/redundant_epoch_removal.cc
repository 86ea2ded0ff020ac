#include "balancers/redundant_epoch_removal.h"

#include "balancers/guards.h"

namespace skald::balancers {

std::vector<Command> redundant_epoch_removal(const View& view) {
  std::vector<Command> commands;
  const landscape::StoreView* own = view.landscape->store(view.self);
  if (own == nullptr || !SKALD_GUARD(Guard::kRedundantAsked)) return commands;
  for (const auto& [id, range] : view.ranges()) {
    if (!own->holds.contains(id) || range.on(view.self) != nullptr) continue;
    Command& command = commands.emplace_back();  // in place, to avoid a false GCC 12 warning
    command.range = id;
    command.epoch = range.epoch;
    command.reason = "the range does not name this node";
    command.body.emplace<MembershipRequest>().stores = membership_of(range).voters;
  }
  return commands;
}

}  // namespace skald::balancers
