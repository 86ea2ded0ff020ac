// Exchanges the tenants' resource usage and the free room with the other nodes, so that limits
// apply cluster-wide.
//
// Each node publishes its usage as an entry in the gossip registry, so a lost message only delays
// an update. A second entry has the changes since the first (tenant::UseNews).
//
// The usage of an unreachable node is not counted, because its clients are reconnecting to other
// nodes and need the quota there. Owned by the cluster actor.
#pragma once

#include <cstdint>
#include <map>

#include "actors/state/tenant_usage.h"
#include "config/base/ids.h"
#include "gossip/gossip.h"
#include "mqtt/tenant/storage_budgets.h"

namespace skald::actors {

class UsageExchange {
 public:
  /// Both must outlive this object.
  UsageExchange(TenantUsage& usage, tenant::StorageBudgets& budgets)
      : usage_(usage), budgets_(budgets) {}

  /// Announces this node's usage if it has changed since the last call.
  void tell(gossip::Gossip& gossip, std::uint64_t now_ms);
  /// Releases this node's share of the tenants' limits, and tells the other nodes. Call it when
  /// this node's clients are about to move there.
  void leave(gossip::Gossip& gossip, std::uint64_t now_ms) {
    usage_.leave();
    tell(gossip, now_ms);
  }
  /// Reads the other nodes' usage. Call it after a gossip update, and when a node appears or is
  /// lost. `heard`: the cluster members that this node currently hears from.
  void learn(const gossip::Registry& registry, const gossip::Nodes& heard);

 private:
  TenantUsage& usage_;
  tenant::StorageBudgets& budgets_;
  std::map<NodeId, gossip::Version> counted_;  // the newest of each node's entries in `usage_`
};

}  // namespace skald::actors
