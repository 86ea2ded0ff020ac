#include "mqtt/operations/admin/stats.h"

#include <utility>

#include "config/base/store_kind.h"

namespace skald::admin {

namespace {

using broker::add_fields;

void change_tenant(std::string_view name, NodeSummary& summary, TenantsBefore& before,
                   auto change) {
  auto& [known, tenant] = *summary.tenants.try_emplace(std::string(name)).first;
  before.try_emplace(known, &tenant, tenant);
  add_fields(summary.all_tenants, tenant, -1);
  change(tenant);
  add_fields(summary.all_tenants, tenant);
}

}  // namespace

QueueCounts counts_of(const queue::Counters& counters) {
  return {.appended = counters.appended,
          .settled = counters.settled,
          .returned = counters.returned,
          .refused = counters.refused,
          .repeated = counters.repeated,
          .dead_letters = counters.dead_letters};
}

QueueDrops drops_of(const queue::Counters& counters) {
  return {.full = counters.dropped_full,
          .oldest = counters.dropped_oldest,
          .expired = counters.dropped_expired,
          .unreadable = counters.dropped_passed,
          .in_doubt = counters.dropped_in_doubt,
          .max_deliveries = counters.dropped_deliveries,
          .purged = counters.dropped_purged,
          .ended = counters.dropped_with_end,
          .rejected = counters.dropped_rejected};
}

TenantSummary whole_of(const NodeSummary& summary) {
  TenantSummary whole = summary.all_tenants;
  add_fields(whole.stats.traffic, summary.unnamed);
  return whole;
}

void take_tenants(LoopReport& report, NodeSummary& to, TenantsBefore& before) {
  for (const auto& one : std::exchange(report.tenants, {}))
    change_tenant(one.first, to, before,
                  [&](TenantSummary& own) { add_fields(own.stats, one.second); });
}

void take_tenants(StoreReport& report, NodeSummary& to, TenantsBefore& before) {
  for (const auto& one : std::exchange(report.inboxes, {}))
    change_tenant(one.first, to, before, [&](InboxStats& own) { own = one.second; });
  for (const auto& one : std::exchange(report.retained, {}))
    change_tenant(one.first, to, before, [&](TenantSummary& own) { own.retained = one.second; });
}

void add_drops(const mqtt::DropsByTenant& drops, NodeSummary& to, TenantsBefore& before) {
  for (const auto& one : drops.tenants)
    change_tenant(one.first, to, before,
                  [&](TenantSummary& own) { own.stats.traffic.dropped += one.second; });
}

void restart_counters(TenantSummary& tenant) {
  const TenantStats old = std::exchange(tenant.stats, {});
  for (const auto gauge :
       {&TenantStats::clients, &TenantStats::own_clients, &TenantStats::in_memory_sessions,
        &TenantStats::subscriptions, &TenantStats::shared})
    tenant.stats.*gauge = old.*gauge;
  tenant.expired_before = tenant.led.expired;
}

void sum_up(const std::vector<LoopReport>& loops, const std::vector<StoreReport>& stores,
            NodeSummary& sum) {
  NodeSummary old = std::exchange(sum, {});
  sum.tenants.swap(old.tenants);
  sum.all_tenants = old.all_tenants;
  for (const LoopReport& loop : loops) {
    add_fields(sum.unnamed, loop.unnamed);
    for (std::size_t i = 0; i < loop.stats.size(); ++i) {
      if (i < sum.of_loops.size()) {
        sum.of_loops[i].value += loop.stats[i].value;
      } else {
        sum.of_loops.push_back(loop.stats[i]);
      }
    }
    for (std::size_t i = 0; i < broker::kEventKinds; ++i) sum.events[i] += loop.events[i];
    sum.connections += loop.connections;
    sum.connections_total += loop.connections_total;
    sum.connections_by_loop.push_back(loop.connections);
  }
  for (const StoreReport& store : stores) {
    if (store.store == static_cast<std::uint16_t>(StoreKind::inbox)) sum.queues = store.queues;
  }
}

}  // namespace skald::admin
