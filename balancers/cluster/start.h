// The state of the cluster with which a node starts.
#pragma once

#include <cstdint>
#include <vector>

#include "balancers/cluster/ready.h"
#include "kv/landscape/introduction.h"

namespace skald::cluster {

/// The initial state, from the configuration and the data directory.
struct Start {
  Introduction self;
  std::vector<KnownNode> members{};
  std::vector<KnownNode> removed{};
  std::uint64_t seed = 0;
  std::uint64_t rebuilt_ms = 0;  ///< see Rebuilds::Own
};

}  // namespace skald::cluster
