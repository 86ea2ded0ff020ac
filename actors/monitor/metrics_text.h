// Formats a node's stats in the Prometheus text format. Only the monitor calls it.
//
// Labels name things such as tenants, stores, ranges, peers and queues. There is no label for a
// topic or a client id.
#pragma once

#include <string>
#include <vector>

#include "actors/process/event_log.h"
#include "mqtt/operations/admin/stats.h"

namespace skald::actors {

struct NodeState;

/// `stores` are in the order of kStoreKinds. `events` and `own` are those of the monitor itself.
std::string metrics_text(NodeState& node, const admin::NodeSummary& summary,
                         const std::vector<admin::StoreReport>& stores, const EventCounts& events,
                         const StatList& own);

}  // namespace skald::actors
