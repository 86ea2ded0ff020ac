// Opens the Raft log and the databases of a node, and builds a StoreSetup for each of its three
// stores.
#pragma once

#include <memory>
#include <vector>

#include "actors/process/background.h"
#include "actors/state/node_state.h"
#include "actors/store/log_writer.h"
#include "actors/store/store_setup.h"
#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

/// Opens and locks the data directory, or creates it. Refuses one with formats from before Skald
/// 1.0.0, and leaves that unchanged. The file CHECKED spares later starts the search for them.
Result<std::unique_ptr<store::DataDirectory>> open_data_directory(store::FileSystem& files,
                                                                  const std::string& path);

struct OpenedStores {
  // The disk thread, which the caller must start. It must outlive the stores.
  std::unique_ptr<LogWriter> log;
  std::vector<std::shared_ptr<StoreSetup>> setups;
};

/// Opens the stores in `directory`, or in memory if `directory` is null. The other arguments must
/// outlive the stores. Errors are worded for the operator.
Result<OpenedStores> open_stores(NodeState& node, store::DataDirectory* directory,
                                 Background& background);

}  // namespace skald::actors
