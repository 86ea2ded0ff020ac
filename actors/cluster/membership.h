// A node's place in its cluster as the data directory keeps it: the cluster, the members, the
// removed nodes, and the counters that tell an outdated directory (gossip/counters.h).
//
// Used from the main thread only, by a node with a `[cluster]` section.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/node_state.h"
#include "balancers/cluster/cluster.h"
#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

class Membership {
 public:
  /// Both outlive it.
  Membership(NodeState& node, store::DataDirectory& data) : node_(node), data_(data) {}

  /// Call it before the network opens. An Error is for the operator: the node must not start.
  Result<cluster::Start> read();
  /// An Error: a removal is not stored.
  Status keep(const cluster::News& news);
  /// Call it several times a second. Ends the process when its data directory is outdated. Nothing
  /// is deleted: when several nodes were rolled back, it may be the best that is left.
  void watch_counters();

 private:
  Status read_counters(const std::vector<landscape::KnownNode>& removed);
  bool write_counters(const gossip::Counters& counters, const char* state);
  Error outdated(const std::string& proof) const;

  NodeState& node_;
  store::DataDirectory& data_;
  std::optional<gossip::StoredCounters> counters_;
};

}  // namespace skald::actors
