// The permanent removal of a node from the cluster, on an operator's command.
//
// why_not_removed() decides whether the node can be removed. Then every node records it in
// Removals, and ReplicaCnt moves its replicas elsewhere. When no range lists the node any more, the
// others stop talking to it.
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

/// Returns the reason why the store's node cannot be removed, worded for the operator. Empty if it
/// can be removed. `stores` has one entry per node, including dead nodes.
std::string why_not_removed(range::StoreId store, const std::vector<StoreInfo>& stores,
                            const Ranges& ranges);
/// Likewise, after a trial of the plans that would follow the removal.
std::string why_not_replaced(range::StoreId store, View view);

/// Tells the operator how many nodes remain, and how many node losses the ranges then survive.
std::string describe_rest(const std::vector<StoreInfo>& stores, const ReplicaCount& wanted);

bool has_replicas(range::StoreId store, const Ranges& ranges);

/// The removed nodes. The set only grows, and every node sends all of it to the others.
///
/// It holds at most landscape::kRemovedMax nodes.
class Removals {
 public:
  explicit Removals(std::vector<landscape::KnownNode> known) : all_(std::move(known)) {}

  /// Adds `nodes` to the set. Returns true if any of them is new; the caller must then store the
  /// set and tell the other nodes.
  bool learn(const std::vector<landscape::KnownNode>& nodes);
  bool has(NodeId node) const;
  const std::vector<landscape::KnownNode>& all() const { return all_; }

  /// Returns the removed nodes that we no longer need to talk to, each only once.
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
