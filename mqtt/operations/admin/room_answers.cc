#include "mqtt/operations/admin/room_answers.h"

#include <algorithm>

#include "mqtt/access/tenant/outlook.h"
#include "mqtt/operations/admin/tenant_limits.h"
#include "mqtt/state/queue/cost.h"

namespace skald::admin {

/// For a tenant that is too small for the outlook; 0 for the budgets that hold nothing at rest.
static std::uint64_t held_in(const std::string& budget, const std::string& tenant,
                             const Node& node) {
  const tenant::Amount held = node.budgets().free_and_held(tenant).second;
  if (budget == tenant::kDiskBudget) return held.disk;
  if (budget == tenant::kStoredMemoryBudget) return held.memory;
  return budget == "connections" ? node.readings_of(tenant).value_or(TenantReadings{}).clients : 0;
}

RoomUsage list_budgets(const ShowUsage& question, const Node& node) {
  RoomUsage found;
  const auto outlook = node.outlook();
  if (!outlook) return found;
  const bool counts = node.state().limits_room();
  for (const tenant::BudgetOutlook& budget : *outlook) {
    const char* const unit = budget.is_bytes ? "bytes" : "count";
    if (question.tenant.empty()) {
      found.budgets.push_back({budget.name, node.id(), unit, budget.size, budget.free,
                               budget.full_in_s == 0U, budget.full_in_s.value_or(0), counts});
    }
    std::uint64_t left = rows_of(question.limit);
    for (const tenant::TenantOutlook& one : budget.tenants) {
      if (!question.includes(one.tenant)) continue;
      found.tenants.push_back({budget.name, one.tenant, node.id(), unit, one.held, one.share,
                               one.full_in_s == 0U, one.full_in_s.value_or(0), counts});
      if (--left == 0) break;
    }
    if (left < rows_of(question.limit) || budget.tenants.size() < tenant::BudgetUse::kListedMax)
      continue;
    if (const std::uint64_t held = held_in(budget.name, question.tenant, node)) {
      found.tenants.push_back({budget.name, question.tenant, node.id(), unit, held,
                               tenant::share_of(held, budget.free), false, 0, counts});
    }
  }
  return found;
}

void add_holder_shares(RoomUsage& usage, const Node& node) {
  const auto used = [](std::uint64_t held, std::uint64_t room) {
    return percent_of(held, tenant::share_of(held, room));
  };
  const auto limits_of = session_limits(node);
  for (HolderInfo& one : usage.holders) {
    const tenant::Amount room = node.budgets().room(one.tenant, tenant::Place::inboxes).share;
    const tenant::Amount each = one.kind == "session"             ? tenant::kSessionMessage
                                : one.kind != "queue"             ? tenant::Amount{}
                                : one.name == queue::kDelayedName ? queue::kDelayedMessage
                                                                  : tenant::kQueueMessage;
    one.used_percent = std::max({one.used_percent, used(one.bytes, room.disk),
                                 used(one.messages * each.memory, room.memory)});
    if (one.kind == "births") one.used_percent = used(one.bytes, room.memory);
    if (one.kind != "session" || !limits_of) continue;
    const session::Limits limits = limits_of(one.tenant);
    const bool caps = limits.caps_bytes || !allows(node.level(), Feature::kept_backlogs);
    one.used_percent =
        std::max({one.used_percent, caps ? percent_of(one.bytes, limits.max_queued_bytes) : 0,
                  percent_of(one.messages, limits.max_queued_messages)});
  }
}

std::vector<BottleneckInfo> list_bottlenecks(const Node& node) {
  constexpr std::size_t kNamedMax = 10;
  std::vector<BottleneckInfo> all;
  for (auto& one : tenant::bottlenecks(node.budgets().nodes(), node.state().limits_room())) {
    const std::size_t full = one.full_tenants.size();
    one.full_tenants.resize(std::min(full, kNamedMax));
    all.push_back({one.budget, one.node, one.free, one.full_tenants, full > kNamedMax});
  }
  return all;
}

}  // namespace skald::admin
