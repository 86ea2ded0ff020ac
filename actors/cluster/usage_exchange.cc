#include "actors/cluster/usage_exchange.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace skald::actors {
namespace {

/// The gossip registry key under which a node publishes its tenants' usage.
constexpr std::string_view kTenants = "tenants";

}  // namespace

void UsageExchange::tell(gossip::Gossip& gossip, std::uint64_t now_ms) {
  if (const auto news = usage_.news(now_ms)) gossip.set(kTenants, tenant::encode(*news));
  gossip.set(tenant::StorageBudgets::kGossipKey, budgets_.report());
}

void UsageExchange::learn(const gossip::Registry& registry, const gossip::Nodes& heard) {
  budgets_.hear(registry.values(tenant::StorageBudgets::kGossipKey, heard));
  std::map<NodeId, gossip::Version> now;
  for (const NodeId node : heard) {
    const gossip::Entry* says = registry.find(node, kTenants);
    if (says == nullptr) continue;
    now[node] = says->version;
    const auto before = counted_.find(node);
    if (before != counted_.end() && before->second == says->version) continue;
    Result<tenant::NodeUse> use = tenant::decode_node_use(says->value);
    if (!use) spdlog::warn("cluster: node {:x}: {}", node.value, use.error().message);
    usage_.heard(node, use ? std::move(*use) : tenant::NodeUse{});
  }
  for (const auto& [node, version] : counted_) {
    if (!now.contains(node)) usage_.heard(node, {});
  }
  counted_ = std::move(now);
}

}  // namespace skald::actors
