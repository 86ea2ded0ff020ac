// Rules that join the keys of a cluster: `[cluster]`, `[store.*]` and the node's directory.
#pragma once

#include <string>
#include <vector>

#include "config/load.h"

namespace skald::config {

/// Adds one line to `errors` for each thing that is wrong, and to the warnings of `loaded` for each
/// that an operator should know of. Requires: each key is sound by itself.
void check_cluster(Loaded& loaded, std::vector<std::string>& errors);

/// Whether this node is the one that founds a new cluster. Requires: check_cluster() has passed.
bool is_founder(const ClusterOptions& cluster);

}  // namespace skald::config
