#include "balancers/range_leader.h"

#include <algorithm>
#include <map>
#include <set>

namespace skald::balancers {

using range::StoreId;

namespace {

std::optional<Command> spread_leaders(const View& view) {
  std::map<StoreId, std::size_t> leads;
  std::set<StoreId> drained;
  for (const StoreInfo& seen : view.stores) {
    if (seen.drains) {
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
    if (membership.is_changing || drained.contains(view.leader_of(id))) continue;
    const std::size_t now = leads.at(view.leader_of(id));
    for (const StoreId voter : membership.voters) {
      const auto there = leads.find(voter);
      if (there == leads.end() || now <= there->second + best_gap) continue;
      best_gap = now - there->second;
      best = Command{id, range.epoch, range::TransferTo{voter}};
    }
  }
  return best;
}

std::optional<Command> gather_leaders(const View& view, StoreId at) {
  const auto seen = std::ranges::find(view.stores, at, &StoreInfo::store);
  if (!view.is_alive(at) || seen->is_suspect || seen->starts || seen->drains || seen->leaves)
    return std::nullopt;
  for (const auto& [id, range] : view.ranges()) {
    const Membership membership = membership_of(range);
    if (!membership.is_changing && !membership.voters.contains(at)) return spread_leaders(view);
  }
  for (const auto& [id, range] : view.ranges()) {
    const StoreId leader = view.leader_of(id);
    if (leader != at && view.is_alive(leader) && !membership_of(range).is_changing)
      return Command{id, range.epoch, range::TransferTo{at}};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Command> range_leader(const View& view) {
  std::uint64_t load = 0;
  for (const auto& [id, store] : view.landscape->stores()) {
    if (view.is_alive(id)) load = std::max<std::uint64_t>(load, store.last.logged_mib_per_s);
  }
  if (load >= view.settings.spread_mib_per_s) return spread_leaders(view);
  if (2 * load >= view.settings.spread_mib_per_s) return std::nullopt;
  return gather_leaders(view, view.leader_of_first());
}

}  // namespace skald::balancers
