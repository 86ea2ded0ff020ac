#include "mqtt/tenant/usage_exchange.h"

#include <utility>

#include "actors/process/log.h"

namespace skald::actors {
namespace {

/// The gossip registry key under which a node publishes its tenants' usage.
constexpr std::string_view kTenants = "tenants";
constexpr std::string_view kTenantChanges = "tenants.changes";

tenant::NodeUse use_in(const gossip::Entry& entry, NodeId node) {
  Result<tenant::NodeUse> use = tenant::decode_node_use(entry.value);
  if (!use) log_warning("cluster: node {:x}: {}", node.value, use.error().message);
  return use ? std::move(*use) : tenant::NodeUse{};
}

}  // namespace

void UsageExchange::tell(gossip::Gossip& gossip, std::uint64_t now_ms) {
  if (const auto news = usage_.news(now_ms)) {
    if (news->is_whole) gossip.set(kTenants, tenant::encode(*news));
    gossip.set(kTenantChanges, news->is_whole ? "" : tenant::encode(*news));
  }
  gossip.set(tenant::StorageBudgets::kGossipKey, budgets_.report());
}

void UsageExchange::learn(const gossip::Registry& registry, const gossip::Nodes& heard) {
  budgets_.hear(registry.values(tenant::StorageBudgets::kGossipKey, heard));
  std::map<NodeId, gossip::Version> now;
  for (const NodeId node : heard) {
    const gossip::Entry* says = registry.find(node, kTenants);
    if (says == nullptr) continue;
    const gossip::Entry* changes = registry.find(node, kTenantChanges);
    if (changes != nullptr && changes->version < says->version) changes = nullptr;
    now[node] = (changes != nullptr ? changes : says)->version;
    const gossip::Version before = counted_[node];
    if (before == now[node]) continue;
    const bool has_changes = changes != nullptr && !changes->value.empty();
    if (before < says->version || !has_changes) usage_.heard(node, use_in(*says, node));
    if (has_changes) usage_.heard_changes(node, use_in(*changes, node));
  }
  for (const auto& [node, version] : counted_) {
    if (!now.contains(node)) usage_.heard(node, {});
  }
  counted_ = std::move(now);
}

}  // namespace skald::actors
