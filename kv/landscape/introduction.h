// The message by which a node introduces itself to all others, repeated every timing::kIntroduceUs.
#pragma once

#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/ids.h"
#include "config/base/release.h"
#include "kv/landscape/known_node.h"

namespace skald::landscape {

struct Introduction {
  NodeId node;
  std::string name;      ///< for log lines
  std::string endpoint;  ///< host:port at which other nodes can reach the node
  ClusterId cluster;     ///< the id of the node's cluster; 0 if it has none yet
  /// The node founded its cluster alone and has no client data, so it may give that cluster up and
  /// join another like a new node.
  bool yields = false;
  bool bootstrap = false;               ///< true if the node has `cluster.bootstrap` set
  std::vector<std::string> seeds;       ///< the node's configured seeds, each as host:port
  std::vector<KnownNode> removed = {};  ///< the removed nodes that the sender knows of
  /// The format level of its cluster, as far as the node knows.
  std::uint32_t level = kOldestLevel;
  /// The highest format level that its release understands.
  std::uint32_t supported_level = kOldestLevel;
  bool is_edge = false;  ///< `node.role`

  bool operator==(const Introduction&) const = default;
};

}  // namespace skald::landscape
