// Consistency checks across the keys of a cluster: `[cluster]`, `[store.*]` and the node's
// directory.
#pragma once

#include <string>
#include <vector>

#include "config/load.h"

namespace skald::config {

/// Adds one line to `errors` for each mistake, and warnings to `loaded`. Requires: each key is
/// valid by itself.
void check_cluster(Loaded& loaded, std::vector<std::string>& errors);

/// True if this node is the one that founds a new cluster. Requires: check_cluster() has passed.
bool is_founder(const ClusterOptions& cluster);

}  // namespace skald::config
