// Reads the initial state of a StoreHost from the two databases. Calls block.
#pragma once

#include "kv/range/store_host.h"
#include "kv/store/data_store.h"
#include "kv/store/log_store.h"

namespace skald::range {

/// The applied index of each replica. read_log() uses it to skip older entries. A leader keeps such
/// entries on disk for lagging followers, and they may not fit into memory.
using AppliedIndexes = std::map<std::pair<RangeId, ReplicaId>, raft::Index>;
AppliedIndexes applied_indexes(const store::DataStore& data);

/// The commit index of each log. It replaces the applied index if a store's data is lost.
Result<AppliedIndexes> committed_indexes(store::LogStore& log);

/// Reads one store's Raft logs and small records (such as tombstones) from the log database.
Result<HostStart> read_log(store::LogStore& log, store::StoreNumber number,
                           const AppliedIndexes& applied = {});
Result<std::vector<raft::Entry>> read_entries(store::LogStore& log, const LogFetch& fetch);
void add_data(HostStart& found, const store::DataStore& data);
/// Fails as damage unless each log reaches back to its data. `name` is that of the store.
Status check_logs(const HostStart& found, const store::DataStore& data, const std::string& name);

}  // namespace skald::range
