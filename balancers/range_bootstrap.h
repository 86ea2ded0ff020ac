// Decides whether this node founds a cluster, joins one, or waits (design.md section 6,
// "Founding").
//
// A pure function of the nodes' introductions, called on every tick. Among nodes that know each
// other, at most one founds the cluster. The founder is the node that has `bootstrap` set. If there
// is none, it is the first seed, provided that all seeds have the same seed list.
//
// A node that founded a cluster alone and has no client data (`yields`) is treated as if it had no
// cluster. If it is chosen as the founder, it keeps its existing cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "kv/landscape/introduction.h"

namespace skald::balancers {

using landscape::Introduction;

struct BootstrapView {
  struct Peer {
    Introduction says;
    std::uint64_t heard_us = 0;
  };

  Introduction self;
  bool clustered = true;  ///< there is a [cluster] section
  std::uint64_t started_us = 0;
  std::uint64_t now_us = 0;
  std::vector<Peer> peers;  ///< the latest introduction of each peer
};

struct BootstrapPlan {
  enum class Action : std::uint8_t {
    kWait,   ///< `waits_for` gives the reason
    kFound,  ///< found a new cluster, or keep this node's own
    kJoin,   ///< join `cluster`
    kStay,   ///< the node's cluster is already settled
  };

  Action action = Action::kWait;
  ClusterId cluster;
  std::string waits_for;
  /// Describes each conflict between this node and another one. Both nodes log the conflict.
  std::vector<std::string> conflicts;
};

BootstrapPlan range_bootstrap(const BootstrapView& view);

}  // namespace skald::balancers
