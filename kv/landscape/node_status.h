// This node's status in the cluster: computed by balancers/cluster/, acted on by
// mqtt/node/lifecycle.h.
#pragma once

#include <cstdint>
#include <optional>

#include "config/base/cluster_id.h"

namespace skald::landscape {

struct NodeStatus {
  ClusterId cluster;    ///< 0: not decided yet
  bool founds = false;  ///< this node makes the first ranges of that cluster
  /// True if every range has enough voters to survive the loss of a node, or is not meant to have
  /// that many. No longer updated once this node serves.
  bool ranges_have_voters = false;
  /// True once this node is a voter in all ranges that need it as one, and its replicas have caught
  /// up. The cluster is then as well prepared as it can be for the loss of another node. Stays true
  /// until this node's liveness epoch ends.
  bool has_its_seats = false;
  bool inboxes_have_leaders = true;  ///< at least half of the inbox ranges have a leader
  bool gives_up = false;    ///< the node must exit: it finds no cluster, or its release is too old
  bool is_removed = false;  ///< an operator has removed this node
  bool must_leave = false;  ///< removed, and its ranges have moved to other nodes
  /// Set while an operator drains the node: how many clients per second must leave.
  std::optional<std::uint32_t> drain_rate;

  bool operator==(const NodeStatus&) const = default;
};

}  // namespace skald::landscape
