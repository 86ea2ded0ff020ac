#include "balancers/replica_cnt.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "balancers/even_out.h"
#include "balancers/guards.h"
#include "kv/timing.h"

namespace skald::balancers {
namespace {

using range::StoreId;

/// A hash that spreads the voters of many ranges over the stores, identically on all nodes.
std::uint64_t rank(RangeId range, StoreId store) {
  std::uint64_t x = range.value ^ (store.value * 0x9E3779B97F4A7C15ULL);
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ULL;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBULL;
  return x ^ (x >> 31);
}

struct Topology {
  RangeId range;
  Membership now;
  /// The time for which each store has been silent; 0 if it is alive. Has an entry for every node
  /// and for every member of the range.
  std::map<StoreId, std::uint64_t> silent_us;
  std::set<StoreId> leaving;    ///< all that are to have no vote
  std::set<StoreId> reading{};  ///< those of them that need a copy to serve their clients
  std::set<StoreId> unfit{};
  std::set<StoreId> avoided{};  ///< drained, or short of room
  std::set<StoreId> starting{};
  std::set<StoreId> replaced{};
  std::map<StoreId, std::string_view> zones{};  ///< only stores that have a zone
  std::set<StoreId> outside_leader_zone{};

  std::size_t nodes() const { return silent_us.size() - leaving.size(); }
  bool is_dead(StoreId store) const { return silent_us.at(store) != 0; }

  /// Counts the other voters in the zone of `store`.
  std::ptrdiff_t neighbours(StoreId store, const std::set<StoreId>& voters) const {
    const auto own = zones.find(store);
    if (own == zones.end()) return 0;
    return std::ranges::count_if(voters, [&](StoreId voter) {
      const auto other = zones.find(voter);
      return voter != store && other != zones.end() && other->second == own->second;
    });
  }

  /// Zones with less of this get the next voter. The leaders' zone wins a tie, so that it has the
  /// majority if there are two zones.
  std::pair<std::ptrdiff_t, bool> crowding(StoreId store, const std::set<StoreId>& voters) const {
    return {neighbours(store, voters), outside_leader_zone.contains(store)};
  }

  /// Sorts candidates by preference: stores of starting nodes first, then learners, which already
  /// have most of the data. Avoided stores follow the others, and unfit ones come last.
  void sort(std::vector<StoreId>& stores) const {
    std::ranges::sort(stores, {}, [this](StoreId one) {
      const bool learns = now.learners.contains(one);
      return std::tuple(unfit.contains(one), avoided.contains(one) && !learns,
                        !starting.contains(one), !learns, rank(range, one));
    });
  }
};

/// The voter to drop first. Prefers dead voters.
StoreId most_dispensable(const Topology& topology, const std::set<StoreId>& voters) {
  // Of two nodes, the same one keeps all votes, so that the other may fail.
  const RangeId range = topology.nodes() == 2 ? RangeId{} : topology.range;
  return *std::max_element(voters.begin(), voters.end(), [&](StoreId a, StoreId b) {
    if (topology.is_dead(a) != topology.is_dead(b)) return topology.is_dead(b);
    return rank(range, a) < rank(range, b);
  });
}

/// The stores that could join `voters`, the best first.
std::vector<StoreId> candidates_for(const Topology& topology, const std::set<StoreId>& voters) {
  std::vector<StoreId> candidates;
  for (const auto& [store, silent] : topology.silent_us) {
    const bool may = silent == 0 && !topology.leaving.contains(store);
    if (may && !voters.contains(store)) candidates.push_back(store);
  }
  topology.sort(candidates);
  return candidates;
}

std::set<StoreId> choose_voters(const Topology& topology, const ReplicaCount& wanted) {
  const std::vector<StoreId> candidates = candidates_for(topology, topology.now.voters);
  std::set<StoreId> voters = topology.now.voters;
  std::size_t count = voters_wanted(wanted, std::max(topology.nodes(), voters.size()));
  auto candidate = candidates.begin();
  // There may not be enough candidates, so replace the most urgent voters first. Among dead voters,
  // start with the one that has been silent longest, as it is the least likely to return.
  std::vector<StoreId> by_need(voters.begin(), voters.end());
  std::ranges::stable_sort(by_need, std::greater(), [&](StoreId voter) {
    return std::tuple(topology.leaving.contains(voter), topology.replaced.contains(voter),
                      topology.silent_us.at(voter));
  });
  for (const StoreId voter : by_need) {
    const bool leaves = topology.leaving.contains(voter);
    if (leaves) {
      voters.erase(voter);
      count = voters_wanted(wanted, topology.nodes());
    }
    if (candidate == candidates.end()) continue;
    const bool learns = topology.now.learners.contains(*candidate);
    const std::uint64_t timeout_us = topology.starting.contains(*candidate) ? 1
                                     : learns                               ? timing::kToLearnerUs
                                                                            : timing::kToNewCopyUs;
    const bool may_return = topology.silent_us.at(voter) < timeout_us &&
                            (!topology.is_dead(voter) || SKALD_GUARD(Guard::kDeadAwaited));
    if (!leaves && !topology.replaced.contains(voter) && may_return) continue;
    voters.erase(voter);
    voters.insert(*candidate++);
  }
  std::optional<StoreId> added;
  while (voters.size() < count && candidate != candidates.end()) {
    added = *candidate;
    voters.insert(*candidate++);
  }
  if (voters.size() % 2 == 0 && added) voters.erase(*added);
  while (voters.size() > count || (voters.size() % 2 == 0 && !voters.empty())) {
    voters.erase(most_dispensable(topology, voters));
  }
  return voters;
}

/// Moves voters from the zone that has the most to the zone that has the fewest, as long as that
/// improves the balance. Dead voters are moved first, followed by voters that exist only in the
/// plan so far.
void spread_over_zones(const Topology& topology, std::set<StoreId>& voters) {
  for (;;) {
    std::vector<StoreId> candidates = candidates_for(topology, voters);
    std::erase_if(candidates, [&](StoreId one) {
      return topology.unfit.contains(one) && !topology.now.voters.contains(one);
    });
    if (candidates.empty() || voters.empty()) return;
    const StoreId from = std::ranges::max(voters, {}, [&](StoreId voter) {
      return std::tuple(topology.crowding(voter, voters), topology.is_dead(voter),
                        !topology.now.voters.contains(voter), rank(topology.range, voter));
    });
    const StoreId to = *std::ranges::min_element(candidates, {}, [&](StoreId store) {
      return std::pair(topology.crowding(store, voters), !topology.now.voters.contains(store));
    });
    if (topology.crowding(to, voters) >= topology.crowding(from, voters)) return;
    // Do not replace a live voter with a store that is just starting. That store may have been
    // started to replace a voter whose death we have not noticed yet, so keep it available.
    const bool displaces = topology.now.voters.contains(from) && !topology.is_dead(from);
    if (displaces && topology.starting.contains(to) && !topology.now.voters.contains(to)) return;
    voters.erase(from);
    voters.insert(to);
  }
}

std::set<StoreId> choose_learners(const Topology& topology, const std::set<StoreId>& voters,
                                  std::int32_t wanted) {
  std::vector<StoreId> others;
  for (const auto& [store, silent] : topology.silent_us) {
    // A dead store cannot become a learner, but an existing learner stays one while it is away.
    const bool may = silent == 0 || topology.now.learners.contains(store);
    const bool stays =
        !topology.leaving.contains(store) || (wanted < 0 && topology.reading.contains(store));
    if (may && stays && !voters.contains(store)) others.push_back(store);
  }
  topology.sort(others);
  std::stable_partition(others.begin(), others.end(),
                        [&](StoreId one) { return topology.now.learners.contains(one); });
  if (wanted >= 0 && others.size() > static_cast<std::size_t>(wanted)) {
    others.resize(static_cast<std::size_t>(wanted));
  }
  return {others.begin(), others.end()};
}

bool are_enough(std::ptrdiff_t stores, const ReplicaCount& wanted) {
  return stores >= std::max<std::ptrdiff_t>(3, wanted.voters);
}

/// Marks stores with `hold_replicas = false` as leaving, if enough other stores can hold the
/// replicas. Normally those other stores may be dead. They must be alive in two cases:
/// * The store to be marked is a voter, because only a live store can take over its vote.
/// * The store to be marked is starting, because its node must not become ready until the range can
///   survive a failure.
void spare_those_that_decline(Topology& topology, const std::vector<StoreInfo>& stores,
                              const ReplicaCount& wanted) {
  const auto willing = std::ranges::count_if(stores, &StoreInfo::is_willing);
  const auto alive = std::ranges::count_if(
      stores, [](const StoreInfo& seen) { return seen.is_willing() && seen.silent_us == 0; });
  for (const StoreInfo& seen : stores) {
    const bool votes = topology.now.voters.contains(seen.store);
    if (seen.declines && are_enough(votes || seen.starts ? alive : willing, wanted))
      topology.leaving.insert(seen.store);
  }
}

bool needs_copy(const StoreInfo& seen, const range::Descriptor& range) {
  if (seen.leaves) return seen.lingers && range.on(seen.store) != nullptr;
  return seen.is_edge &&
         (seen.silent_us < timing::kForgetEdgeUs || !SKALD_GUARD(Guard::kEdgeForgotten));
}

std::string reason_for(const range::ChangeReplicas& next, const Membership& now, const View& view) {
  for (const StoreInfo& seen : view.stores) {
    const StoreId one = seen.store;
    const bool loses =
        !next.voters.contains(one) &&
        (now.voters.contains(one) || (now.learners.contains(one) && !next.learners.contains(one)));
    if (!loses) continue;
    if (seen.leaves) return view.name_of(one) + " is being removed";
    if (seen.silent_us != 0) return view.name_of(one) + " is silent";
    if (seen.declines) return view.name_of(one) + " has hold_replicas = false";
  }
  if (next.voters.size() != now.voters.size())
    return "voter_count and the number of nodes ask for that";
  if (next.voters != now.voters) return "its voters were not spread over the zones";
  return "learner_count and the number of nodes ask for that";
}

}  // namespace

ReplicaCount count_of(const config::StoreOptions& settings, bool spreads) {
  return {settings.voter_count, settings.learner_count, spreads ? 3U : 5U};
}

std::size_t voters_wanted(const ReplicaCount& wanted, std::size_t nodes) {
  if (wanted.voters != 0) return wanted.voters;
  if (nodes >= 5) return wanted.automatic_max;
  return nodes >= 3 ? 3 : 1;
}

std::size_t holders_of(const std::vector<StoreInfo>& stores, const ReplicaCount& wanted) {
  const auto willing = std::ranges::count_if(stores, &StoreInfo::is_willing);
  const auto stay = std::ranges::count_if(stores, &StoreInfo::may_vote);
  return static_cast<std::size_t>(are_enough(willing, wanted) ? willing : stay);
}

std::size_t voters_among(const range::Descriptor& range, const std::set<StoreId>& stores) {
  return static_cast<std::size_t>(std::ranges::count_if(
      membership_of(range).voters, [&](StoreId voter) { return stores.contains(voter); }));
}

bool survives_a_loss(const range::Descriptor& range, const ReplicaCount& wanted, std::size_t nodes,
                     const std::set<StoreId>& stores) {
  const std::size_t count = voters_wanted(wanted, nodes);
  const std::size_t majority = membership_of(range).voters.size() / 2 + 1;
  return voters_among(range, stores) >=
         (count < 3 ? count : std::max<std::size_t>(3, majority + 1));
}

std::string zone_with_majority(const range::Descriptor& range,
                               const std::vector<StoreInfo>& stores) {
  const std::set<StoreId> voters = membership_of(range).voters;
  std::map<std::string, std::size_t> seats;
  for (const StoreInfo& seen : stores) {
    if (!seen.zone.empty() && !seen.is_edge) seats[seen.zone] += voters.count(seen.store);
  }
  for (const auto& [zone, count] : seats) {
    if (seats.size() >= 2 && 2 * count > voters.size()) return zone;
  }
  return {};
}

std::optional<range::ChangeReplicas> replica_cnt(const range::Descriptor& range,
                                                 const std::vector<StoreInfo>& stores,
                                                 const ReplicaCount& wanted, landscape::Size size) {
  Topology topology{range.id, membership_of(range), {}, {}};
  // Plan nothing while a store is suspect (silent, but not yet declared dead). We will know within
  // seconds whether it is alive. Making that store a voter could block the range for a minute, and
  // treating it as dead could remove voters needlessly.
  const bool is_unsure =
      std::ranges::any_of(stores, &StoreInfo::is_suspect) && SKALD_GUARD(Guard::kSuspectAwaited);
  if (topology.now.is_changing || is_unsure) return std::nullopt;
  for (const StoreInfo& seen : stores) {
    topology.silent_us[seen.store] = seen.silent_us;
    if (seen.starts && SKALD_GUARD(Guard::kSuccessorSeated)) topology.starting.insert(seen.store);
    if (seen.is_replaced && seen.silent_us != 0) topology.replaced.insert(seen.store);
    if (!seen.may_vote()) topology.leaving.insert(seen.store);
    if (needs_copy(seen, range)) topology.reading.insert(seen.store);
    if (!seen.zone.empty()) topology.zones[seen.store] = seen.zone;
    if (seen.is_outside_leader_zone) topology.outside_leader_zone.insert(seen.store);
    if (!SKALD_GUARD(Guard::kUnfitLast)) continue;
    if (!seen.fits(size, range.on(seen.store) != nullptr)) topology.unfit.insert(seen.store);
    if (seen.drains || !seen.fits_well(size)) topology.avoided.insert(seen.store);
  }
  spare_those_that_decline(topology, stores, wanted);
  // If we have not heard from a member since this node started, treat it as if it had just died.
  for (const range::Replica& member : range.replicas) {
    topology.silent_us.try_emplace(member.store, 1);
  }
  const auto alive = static_cast<std::size_t>(std::ranges::count_if(
      topology.now.voters, [&](StoreId voter) { return !topology.is_dead(voter); }));
  if (2 * alive <= topology.now.voters.size()) return std::nullopt;
  Membership next;
  next.voters = choose_voters(topology, wanted);
  if (SKALD_GUARD(Guard::kZonesSpread)) spread_over_zones(topology, next.voters);
  next.learners = choose_learners(topology, next.voters, wanted.learners);
  const auto will_live = static_cast<std::size_t>(std::ranges::count_if(
      next.voters, [&](const StoreId voter) { return !topology.is_dead(voter); }));
  if (next == topology.now || 2 * will_live <= next.voters.size()) return std::nullopt;
  return range::ChangeReplicas{std::move(next.voters), std::move(next.learners)};
}

bool take_room(std::vector<StoreInfo>& stores, const Membership& now,
               const range::ChangeReplicas& next, landscape::Size size) {
  bool fits = true;
  for (StoreInfo& seen : stores) {
    if (!next.voters.contains(seen.store) || now.voters.contains(seen.store)) continue;
    fits &= seen.fits(size, now.learners.contains(seen.store));
    seen.take(size);
  }
  return fits;
}

std::vector<Command> replica_cnt(const View& view) {
  std::vector<Command> commands;
  std::vector<StoreInfo> stores = view.stores;
  for (const auto& [id, range] : view.ranges()) {
    const Membership now = membership_of(range);
    ReplicaCount wanted = count_of(view.settings, view.spreads);
    wanted.learners = view.learner_count();
    if (!view.are_settings_current) wanted.voters = static_cast<std::uint32_t>(now.voters.size());
    auto change = replica_cnt(range, stores, wanted, view.weight_of(id).size);
    if (!change) continue;
    take_room(stores, now, *change, view.weight_of(id).size);
    if (change->voters == now.voters && SKALD_GUARD(Guard::kMoveGoesOn) &&
        continue_move(view, range, commands))
      continue;
    change_replicas(commands, range, *change, reason_for(*change, now, view));
  }
  if (commands.empty() && SKALD_GUARD(Guard::kEvensOut)) begin_move(view, commands);
  return commands;
}

}  // namespace skald::balancers
