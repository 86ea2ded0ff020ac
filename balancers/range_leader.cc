#include "balancers/range_leader.h"

#include <algorithm>
#include <map>
#include <set>

namespace skald::balancers {

using range::StoreId;

namespace {

std::optional<Command> spread_leaders(const View& view, const std::string& reason) {
  std::map<StoreId, std::size_t> leads;
  std::set<StoreId> drained;
  for (const StoreInfo& seen : view.stores) {
    if (seen.drains || seen.leaves) {
      drained.insert(seen.store);
    } else if (seen.silent_us == 0) {
      leads[seen.store] = 0;
    }
  }
  for (const auto& [id, range] : view.ranges()) {
    if (drained.contains(view.leader_of(id))) continue;
    const auto leader = leads.find(view.leader_of(id));
    if (leader == leads.end()) return std::nullopt;  // an election is due; wait for its outcome
    ++leader->second;
  }
  std::optional<Command> best;
  std::size_t best_gap = 1;  // a difference of one is already balanced
  for (const auto& [id, range] : view.ranges()) {
    const Membership membership = membership_of(range);
    if (view.is_moving(range) || drained.contains(view.leader_of(id))) continue;
    const std::size_t now = leads.at(view.leader_of(id));
    for (const StoreId voter : membership.voters) {
      const auto there = leads.find(voter);
      if (there == leads.end() || now <= there->second + best_gap) continue;
      if (!view.is_in_leader_zone(voter) && view.is_in_leader_zone(view.leader_of(id))) continue;
      best_gap = now - there->second;
      best = Command{id, range.epoch, range::TransferTo{voter}, reason};
    }
  }
  return best;
}

bool can_lead(const View& view, StoreId store) {
  const auto seen = std::ranges::find(view.stores, store, &StoreInfo::store);
  return view.is_alive(store) && !seen->is_suspect && !seen->starts && !seen->drains &&
         !seen->leaves;
}

std::optional<Command> gather_leaders(const View& view, StoreId at) {
  if (!can_lead(view, at) || !view.is_in_leader_zone(at)) return std::nullopt;
  for (const auto& [id, range] : view.ranges()) {
    const StoreId leader = view.leader_of(id);
    if (leader != at && view.is_alive(leader) && !view.is_moving(range))
      return Command{id, range.epoch, range::TransferTo{at}, "the load is light"};
  }
  return std::nullopt;
}

bool votes_in_all(const View& view, StoreId store) {
  return std::ranges::all_of(view.ranges(), [store](const auto& one) {
    const Membership membership = membership_of(one.second);
    return membership.is_changing || membership.voters.contains(store);
  });
}

}  // namespace

std::vector<Command> leaders_into_zone(const View& view) {
  std::vector<Command> commands;
  for (const auto& [id, range] : view.ranges()) {
    const StoreId leader = view.leader_of(id);
    if (view.is_in_leader_zone(leader) || !view.is_alive(leader) || view.is_moving(range)) continue;
    for (const StoreId voter : membership_of(range).voters) {
      if (!view.is_in_leader_zone(voter) || !can_lead(view, voter)) continue;
      commands.push_back({id, range.epoch, range::TransferTo{voter},
                          view.name_of(leader) + " is not in the leader_zone"});
      break;
    }
  }
  return commands;
}

std::optional<Command> range_leader(const View& view) {
  std::uint64_t mib = 0, operations = 0;
  for (const auto& [id, store] : view.landscape->stores()) {
    if (view.is_alive(id)) mib = std::max<std::uint64_t>(mib, store.last.logged_mib_per_s);
  }
  for (const auto& [id, range] : view.ranges()) operations += view.weight_of(id).operations_per_s;
  const auto is_heavy = [&](std::uint64_t times) {
    return times * mib >= view.settings.spread_mib_per_s ||
           (view.spreads && times * operations >= view.settings.spread_operations_per_s);
  };
  if (is_heavy(1)) {
    return spread_leaders(view, "the load is " + std::to_string(operations) + " operations and " +
                                    std::to_string(mib) + " MiB a second");
  }
  const StoreId first = view.leader_at("");
  if (!votes_in_all(view, first)) return spread_leaders(view, "leaders spread like the replicas");
  return is_heavy(2) ? std::nullopt : gather_leaders(view, first);
}

}  // namespace skald::balancers
