// The look at a data directory with which a start begins, before it changes anything.
#pragma once

#include <set>

#include "config/base/store_kind.h"
#include "kv/store/data_directory.h"

namespace skald::stores {

struct Inspection {
  Status soundness;  ///< the first damage that was found
  /// The log is damaged, or a file that says who the node is; see node::Start::lacks_log.
  bool lacks_log = false;
  std::set<StoreKind> lost_stores;  ///< those whose data must not be opened
  NodeId node;                      ///< 0 if nothing tells any more
  bool has_peers = false;

  /// Only a cluster can heal a node. Any other must leave its files as they are, for a salvage.
  bool lets_start(bool is_clustered) const {
    return soundness || (is_clustered && has_peers && node);
  }
};

/// Opens the log and all stores of `view`, which must lie on a store::OverlayFileSystem. A log that
/// has only lost its end passes, unless the node has peers. Fails for anything but damage,
/// such as a replica below kOldestLevel.
Result<Inspection> inspect(store::DataDirectory& view);

}  // namespace skald::stores
