// The parts of `usage` and `status` that come from the node's budgets
// (mqtt/access/tenant/outlook.h).
#pragma once

#include <vector>

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/usage.h"

namespace skald::admin {

/// This node's budgets and their largest tenants, as of the monitor's last round.
RoomUsage list_budgets(const ShowUsage& question, const Node& node);
/// Sets HolderInfo::used_percent, which the stores do not know.
void add_holder_shares(RoomUsage& usage, const Node& node);
/// For ClusterStatus::room.
std::vector<BottleneckInfo> list_bottlenecks(const Node& node);

}  // namespace skald::admin
