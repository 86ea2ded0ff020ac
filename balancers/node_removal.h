// How a node leaves the cluster for good, because an operator says so.
//
// why_not_removed() decides whether it can. Then every node has it among its Removals, and
// ReplicaCnt moves its replicas to others. When no range names it any more, the others stop talking
// to it.
//
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "balancers/replica_cnt.h"
#include "kv/landscape/known_node.h"
#include "kv/range/descriptor.h"

namespace skald::balancers {

using Ranges = std::map<RangeId, range::Descriptor>;

/// Why its ranges could never do without the node, in words for the operator; empty: they can.
/// `stores`: as for replica_cnt().
std::string why_not_removed(range::StoreId store, const std::vector<StoreSeen>& stores,
                            const Ranges& ranges);

/// For the operator: how many nodes do not leave, and how many losses the ranges survive with them.
std::string describe_rest(const std::vector<StoreSeen>& stores, const ReplicaCount& wanted);

bool has_replicas(range::StoreId store, const Ranges& ranges);

/// The nodes that were removed. They only grow in number, and every node tells the others all.
///
/// Bound: landscape::kRemovedMax.
class Removals {
 public:
  explicit Removals(std::vector<landscape::KnownNode> known) : all_(std::move(known)) {}

  /// Returns true if some are new: they have to be stored, and the other nodes told.
  bool learn(const std::vector<landscape::KnownNode>& nodes);
  bool has(NodeId node) const;
  const std::vector<landscape::KnownNode>& all() const { return all_; }

  /// Nodes with which this one has nothing to do any more; each is returned once.
  std::vector<landscape::KnownNode> take_gone(std::uint64_t now_us,
                                              const std::function<bool(NodeId)>& has_replicas,
                                              const std::set<NodeId>& connected);
  bool is_gone(NodeId node) const { return gone_.contains(node); }

 private:
  std::vector<landscape::KnownNode> all_;
  std::map<NodeId, std::uint64_t> empty_since_us_;
  std::set<NodeId> gone_;
};

}  // namespace skald::balancers
