// The message by which a node introduces itself to all others, repeated every timing::kIntroduceUs.
#pragma once

#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/ids.h"
#include "kv/landscape/known_node.h"

namespace skald::landscape {

struct Introduction {
  NodeId node;
  std::string name;      ///< for log lines
  std::string endpoint;  ///< host:port at which other nodes can reach the node
  ClusterId cluster;     ///< 0: none yet
  /// The node founded its cluster alone and has no client data, so it may give that cluster up and
  /// join another like a new node.
  bool yields = false;
  bool bootstrap = false;               ///< [cluster] bootstrap
  std::vector<std::string> seeds;       ///< host:port, as configured
  std::vector<KnownNode> removed = {};  ///< the removed nodes that the sender knows of
  std::uint32_t level = 1;            ///< the format level of its cluster, as far as the node knows
  std::uint32_t supported_level = 1;  ///< the highest format level that its release understands

  bool operator==(const Introduction&) const = default;
};

}  // namespace skald::landscape
