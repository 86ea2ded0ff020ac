// Which nodes of the cluster are alive.
//
// Each node tells which others it hears. A node is alive as long as this node hears it, or an alive
// node does. So a broken link between two nodes kills neither of them, and a node that only dead
// nodes heard is dead. (Connections are a full mesh. Therefore nobody has to probe for others, as
// in SWIM 4.1.)
//
// Pure. Bound: one entry for each node that was given.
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

  /// `hears`: for each node whom it hears, by its own word; that of this node is current. Nodes of
  /// the cluster that nobody has heard since the start count from the first call with them.
  void update(const std::map<NodeId, Nodes>& hears, std::uint64_t now_us);

  /// How long no live node has heard it; 0: it is heard. Unknown nodes are silent for ever.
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

/// For the registry: eight bytes a node.
std::string encode(const Nodes& nodes);
Nodes decode_nodes(std::string_view bytes);

}  // namespace skald::gossip
