// This node's status in the cluster: computed by balancers/cluster/, acted on by
// mqtt/node/lifecycle.h.
#pragma once

#include <cstdint>
#include <optional>

#include "config/base/cluster_id.h"
#include "config/base/ids.h"

namespace skald::landscape {

struct NodeStatus {
  ClusterId cluster;    ///< the id of this node's cluster; 0 if not decided yet
  bool founds = false;  ///< true if this node founds the cluster and creates its first ranges
  /// True if every range has enough voters to survive the loss of a node, or is not meant to have
  /// that many. No longer updated once this node serves.
  bool ranges_have_voters = false;
  /// True once this node is a voter in all ranges that need it as one, and its replicas have caught
  /// up. The cluster is then as well prepared as it can be for the loss of another node. Stays true
  /// until this node's liveness epoch ends.
  bool has_its_seats = false;
  /// True if at least half of the inbox ranges are led by this node or by a node that it hears
  /// from.
  bool inboxes_have_leaders = true;
  bool gives_up = false;    ///< the node must exit: it finds no cluster, or its release is too old
  bool is_removed = false;  ///< an operator has removed this node
  bool must_leave = false;  ///< true once this node is removed and its ranges have moved away
  /// Set while an operator drains the node: how many clients per second must leave.
  std::optional<std::uint32_t> drain_rate;
  /// Set once this damaged node has its permit: it must empty its directory, and take this id.
  NodeId successor;

  bool operator==(const NodeStatus&) const = default;
};

}  // namespace skald::landscape
