#include "mqtt/access/tenant/usage_exchange.h"

#include <algorithm>
#include <utility>

namespace skald::tenant {

std::vector<UsageExchange::Update> UsageExchange::learn(const std::map<NodeId, Entries>& all) {
  std::vector<Update> updates;
  const auto add = [&updates](NodeId node, bool is_whole, const Entry& entry) {
    Result<NodeUse> use = decode_node_use(entry.value);
    updates.push_back(use ? Update{node, is_whole, std::move(*use)}
                          : Update{node, is_whole, {}, use.error()});
  };
  std::map<NodeId, std::uint64_t> now;
  for (const auto& [node, entries] : all) {
    const auto& [whole, changes] = entries;
    now[node] = std::max(whole.version, changes.version);
    const std::uint64_t before = counted_[node];
    if (before == now[node]) continue;
    const bool has_changes = changes.version >= whole.version && !changes.value.empty();
    if (before < whole.version || !has_changes) add(node, true, whole);
    if (has_changes) add(node, false, changes);
  }
  for (const auto& [node, version] : counted_) {
    if (!now.contains(node)) updates.push_back({node});
  }
  counted_ = std::move(now);
  return updates;
}

}  // namespace skald::tenant
