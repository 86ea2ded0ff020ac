// Opens the Raft log and the databases of a node, and builds a StoreSetup for each of its three
// stores.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "actors/process/background.h"
#include "actors/state/node_state.h"
#include "actors/store/log_writer.h"
#include "actors/store/node_directory.h"
#include "config/base/result.h"
#include "config/base/store_kind.h"

namespace skald::actors {

struct StoreSetup;

struct OpenedStores {
  // The disk thread, which the caller must start. It must outlive the stores.
  std::unique_ptr<LogWriter> log;
  std::vector<std::pair<StoreKind, std::shared_ptr<StoreSetup>>> setups;
};

/// Opens the stores in `directory`, or in memory if the node has none. The other arguments must
/// outlive the stores. Errors are worded for the operator.
Result<OpenedStores> open_stores(NodeState& node, const NodeDirectory& directory,
                                 Background& background);

}  // namespace skald::actors
