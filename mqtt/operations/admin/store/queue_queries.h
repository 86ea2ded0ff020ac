// Answers queries from operators and the monitor about the queues in the inbox ranges that this
// node leads. Runs on the store's thread. A listing scans up to kLedAtOnce queues per call, and
// returns the position at which to resume.
#pragma once

#include <string>

#include "config/base/wall_time.h"
#include "kv/host/store.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/integrations.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/operations/usage.h"
#include "mqtt/operations/admin/stats.h"

namespace skald::admin {

Part part(host::Store& store, const ListQueues& question, const std::string& resume);
Part part(host::Store& store, const PeekQueue& question, const std::string& resume, WallTime wall);
/// Reports the lag of sinks.
Part part(host::Store& store, const ListSinks& question, const std::string& resume);
/// Lists the queues that match a topic, and their members. Omits members that the event loops
/// already report.
Part part(host::Store& store, const ShowRoute& question, const std::string& resume);

/// Lists the queues that have messages.
Part holding_queues(host::Store& store, const ShowUsage& question, const std::string& resume);

QueuesReport report_queues(host::Store& store);

}  // namespace skald::admin
