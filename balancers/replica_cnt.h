// ReplicaCnt: brings the voters and learners of a range to the configured counts, replaces dead
// voters, and moves replicas off a node that an operator removes. It spreads the voters over the
// zones as evenly as the live stores allow. When no such repair is due, it evens out (even_out.h).
//
// A pure function. All nodes compute the same plan, and the store that leads the range acts on it.
// It never proposes a configuration with exactly two voters, nor one that the live voters could not
// commit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "balancers/view.h"
#include "kv/range/descriptor.h"
#include "kv/range/requests.h"

namespace skald::balancers {

struct ReplicaCount {
  /// The wanted number of voters. 0 means automatic: 1 voter with fewer than three nodes, 3 with
  /// three or four nodes, and `automatic_max` with more. A dead node never lowers the count.
  std::uint32_t voters = 0;
  std::int32_t learners = -1;  ///< wanted number of learners; -1 means all non-voting nodes
  std::uint32_t automatic_max = 5;
};

/// Ranges that spread over the nodes (View::spreads) have three voters, unless `settings` differ.
ReplicaCount count_of(const config::StoreOptions& settings, bool spreads);

/// The number of voters that a range should have in a cluster of `nodes` nodes.
std::size_t voters_wanted(const ReplicaCount& wanted, std::size_t nodes);
/// The number of stores, dead or alive, that should hold replicas. Stores that are configured with
/// `hold_replicas = false` are excluded if enough other stores remain. "Enough" means three, or the
/// configured number of voters if that is higher.
std::size_t holders_of(const std::vector<StoreInfo>& stores, const ReplicaCount& wanted);
std::size_t voters_among(const range::Descriptor& range, const std::set<range::StoreId>& stores);
/// True if the range can survive the loss of any one node. Only voters in `stores` are counted. If
/// the range is meant to have fewer than three voters (see voters_wanted()), it is enough that it
/// has them all.
bool survives_a_loss(const range::Descriptor& range, const ReplicaCount& wanted, std::size_t nodes,
                     const std::set<range::StoreId>& stores);

/// If the stores span several zones, returns the zone that has a majority of the range's
/// voters. Empty if there is no such zone.
std::string zone_with_majority(const range::Descriptor& range,
                               const std::vector<StoreInfo>& stores);

/// Returns the membership change that the range's leader should make, or nullopt if the range needs
/// none or cannot be changed now. `stores` has one entry per node, including dead nodes.
std::optional<range::ChangeReplicas> replica_cnt(const range::Descriptor& range,
                                                 const std::vector<StoreInfo>& stores,
                                                 const ReplicaCount& wanted,
                                                 landscape::Size size = {});
/// Takes `size` from the room of the new voters, for the plans of further ranges. Returns false if
/// it does not fit.
bool take_room(std::vector<StoreInfo>& stores, const Membership& now,
               const range::ChangeReplicas& next, landscape::Size size);
/// Plans the commands for all ranges.
std::vector<Command> replica_cnt(const View& view);

}  // namespace skald::balancers
