// The parts of `usage` and `status` that come from the node's budgets (mqtt/tenant/outlook.h).
#pragma once

#include <vector>

#include "actors/state/node_state.h"
#include "mqtt/admin/operations/usage.h"

namespace skald::actors {

/// This node's budgets and their largest tenants, as of the monitor's last round.
admin::RoomUsage list_budgets(const admin::ShowUsage& question, const NodeState& node);
/// Sets HolderInfo::used_percent, which the stores do not know.
void add_holder_shares(admin::RoomUsage& usage, NodeState& node);
/// For ClusterStatus::room.
std::vector<admin::BottleneckInfo> list_bottlenecks(const NodeState& node);

}  // namespace skald::actors
