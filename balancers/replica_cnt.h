// ReplicaCnt: brings the voters and learners of a range to the configured counts, gives the seat of
// a dead voter to another store, and takes the replicas of a node that an operator removes.
// It spreads the voters over the zones as evenly as the live stores allow.
//
// A pure function; all nodes come to the same answer, the store that leads the range acts. It never
// proposes a configuration of two voters, nor one that live voters could not decide.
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
  /// 0: 1 below three nodes, 3 from three, 5 from five. A death never makes it fewer.
  std::uint32_t voters = 0;
  std::int32_t learners = -1;  ///< -1: all other nodes
};

/// How many voters a range is to have in a cluster of so many nodes.
std::size_t voters_wanted(const ReplicaCount& wanted, std::size_t nodes);
/// How many of the stores are to hold replicas, dead ones included. Those that decline are spared
/// only if enough others are left to survive a loss, and for a pinned number of voters.
std::size_t holders_of(const std::vector<StoreSeen>& stores, const ReplicaCount& wanted);
std::size_t voters_among(const range::Descriptor& range, const std::set<range::StoreId>& stores);
/// Whether the range goes on when any one node is lost, if `nodes` that are alive and the
/// configuration allow that. Only voters among `stores` count.
bool survives_a_loss(const range::Descriptor& range, const ReplicaCount& wanted, std::size_t nodes,
                     const std::set<range::StoreId>& stores);

/// The zone that has most of the range's voters although the stores are in three zones or more;
/// empty: there is none.
std::string zone_with_majority(const range::Descriptor& range,
                               const std::vector<StoreSeen>& stores);

/// The command for the range's leader; nothing if the range is as it should be, or cannot be
/// changed now. `stores`: one for each node of the cluster, dead ones included.
std::optional<range::ChangeReplicas> replica_cnt(const range::Descriptor& range,
                                                 const std::vector<StoreSeen>& stores,
                                                 const ReplicaCount& wanted);
/// For all ranges that `view.self` leads.
std::vector<Command> replica_cnt(const View& view, const ReplicaCount& wanted);

}  // namespace skald::balancers
