// Answers queries from operators and the monitor about the partitions of streams that this node
// leads. Runs on the store's thread. A listing scans up to kLedAtOnce partitions per call, and
// returns the position at which to resume.
#pragma once

#include <string>
#include <vector>

#include "kv/host/store.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/operations/admin/operations/usage.h"

namespace skald::admin {

Part part(host::Store& store, const ListStreams& question, const std::string& resume);
/// Lists the partitions that have messages, as `NAME/INDEX`.
Part holding_streams(host::Store& store, const ShowUsage& question, const std::string& resume);
std::vector<StreamInfo> report_streams(host::Store& store, std::size_t most);

}  // namespace skald::admin
