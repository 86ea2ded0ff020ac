// A node's membership as stored in its data directory: the cluster, the members, the removed nodes,
// and the counters that detect an outdated directory (gossip/counters.h).
//
// Used from the main thread only, by a node with a `[cluster]` section.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/state/node_state.h"
#include "balancers/cluster/start.h"
#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

class Membership {
 public:
  /// `node` and `data` must outlive this object.
  Membership(NodeState& node, store::DataDirectory& data) : node_(node), data_(data) {}

  /// Reads the stored membership. Call it before the network opens. If it fails, the node must not
  /// start; the error is worded for the operator.
  Result<cluster::Start> read();
  /// Stores the members and the removed nodes. Fails only if a removal cannot be stored.
  Status keep(const cluster::Changes& news);
  /// Saves the counters and the Standing when they are due. Call it several times a second.
  void watch_counters();

 private:
  Status read_counters(const std::vector<landscape::KnownNode>& removed);
  bool write_counters(const gossip::Counters& counters);

  NodeState& node_;
  store::DataDirectory& data_;
  std::optional<gossip::StoredCounters> counters_;
};

}  // namespace skald::actors
