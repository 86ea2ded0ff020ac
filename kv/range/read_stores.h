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

/// Reads one store's Raft logs and small records (such as tombstones) from the log database.
Result<HostStart> read_log(store::LogStore& log, store::StoreNumber number,
                           const AppliedIndexes& applied = {});
/// Reads the requested entries. Returns none if the log cannot be read now.
std::vector<raft::Entry> read_entries(store::LogStore& log, const LogFetch& fetch);
void add_data(HostStart& found, const store::DataStore& data);

}  // namespace skald::range
