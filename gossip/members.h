// Tracks which nodes of the cluster are alive.
//
// Each node announces which nodes it hears from. A node counts as alive while this node or any
// other live node hears from it. So one broken link does not make a node look dead. Reports from
// dead nodes are ignored. (Connections form a full mesh, so the indirect probes of SWIM 4.1 are not
// needed.)
//
// Pure. Keeps one entry for each node passed to update().
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "config/base/ids.h"
#include "kv/timing.h"

namespace skald::gossip {

using Nodes = std::set<NodeId>;

class Members {
 public:
  explicit Members(NodeId self) : self_(self) {}

  /// `hears` maps each node to the nodes that it reports hearing from. This node's own entry must
  /// be up to date. For a member that nobody has heard from since we started, silence is measured
  /// from the first call that includes it.
  void update(const std::map<NodeId, Nodes>& hears, std::uint64_t now_us);

  /// Time since any live node last heard `node`; 0 if it is heard now. Unknown nodes count as
  /// silent for ever.
  std::uint64_t silent_us(NodeId node, std::uint64_t now_us) const;
  bool is_dead(NodeId node, std::uint64_t now_us) const {
    return silent_us(node, now_us) >= timing::kDeadUs;
  }
  void forget(NodeId node) { heard_.erase(node); }

 private:
  struct Heard {
    std::uint64_t last_us = 0;
    bool now = false;
  };

  NodeId self_;
  std::map<NodeId, Heard> heard_;
};

/// Encodes a set of nodes for the registry, in eight bytes per node.
std::string encode(const Nodes& nodes);
Nodes decode_nodes(std::string_view bytes);

}  // namespace skald::gossip
