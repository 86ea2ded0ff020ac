#include "actors/operations/stats.h"

#include "config/base/store_kind.h"

namespace skald::actors {

namespace {

/// Adds each field of `more` to the same field of `to`. All fields of T must be std::uint64_t.
template <class T>
void add_all(T& to, const T& more) {
  static_assert(std::is_trivially_copyable_v<T> && sizeof(T) % sizeof(std::uint64_t) == 0);
  auto* sums = reinterpret_cast<std::uint64_t*>(&to);
  const auto* terms = reinterpret_cast<const std::uint64_t*>(&more);
  for (std::size_t i = 0; i < sizeof(T) / sizeof(std::uint64_t); ++i) sums[i] += terms[i];
}

}  // namespace

void add(session::Counters& to, const session::Counters& more) { add_all(to, more); }
void add(inbox::Usage& to, const inbox::Usage& more) { add_all(to, more); }
void add(queue::Usage& to, const queue::Usage& more) { add_all(to, more); }

admin::QueueCounts counts_of(const queue::Counters& counters) {
  return {.appended = counters.appended,
          .settled = counters.settled,
          .returned = counters.returned,
          .refused = counters.refused,
          .repeated = counters.repeated,
          .dead_letters = counters.dead_letters};
}

admin::QueueDrops drops_of(const queue::Counters& counters) {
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

std::uint64_t TenantSummary::dropped() const {
  const session::Counters& traffic = stats.traffic;
  return traffic.dropped_queue_full + traffic.dropped_qos0_slow + traffic.dropped_too_large +
         traffic.dropped_expired + traffic.dropped_not_authorized + stats.dropped_inbox_full +
         stats.dropped_set_aside + stats.dropped_fan_out + inboxes.dropped_expired +
         stats.dropped_group_full + queues.counters.dropped_oldest + inboxes.dropped_replaced;
}

TenantSummary whole_of(const NodeSummary& summary) {
  TenantSummary whole;
  for (const auto& [name, tenant] : summary.tenants) {
    add_all(whole.stats, tenant.stats);
    add_all(whole.inboxes, tenant.inboxes);
    add_all(whole.led, tenant.led);
    add_all(whole.queues, tenant.queues);
    add_all(whole.retained, tenant.retained);
  }
  add_all(whole.stats.traffic, summary.unnamed);
  return whole;
}

NodeSummary summary_of(const std::vector<LoopReport>& loops,
                       const std::vector<StoreReport>& stores) {
  NodeSummary sum;
  for (const LoopReport& loop : loops) {
    for (const auto& [name, stats] : loop.tenants) {
      add_all(sum.tenants[std::string(name)].stats, stats);
    }
    add_all(sum.unnamed, loop.unnamed);
    add_all(sum.dispatch, loop.dispatch);
    add_all(sum.load, loop.load);
    for (std::size_t i = 0; i < kEventKinds; ++i) sum.events[i] += loop.events[i];
    sum.connections += loop.connections;
    sum.connections_total += loop.connections_total;
    sum.refused_disk_full += loop.refused_disk_full;
    sum.stale_routes += loop.stale_routes;
    sum.connections_by_loop.push_back(loop.connections);
  }
  for (const StoreReport& store : stores) {
    if (store.store == static_cast<std::uint16_t>(StoreKind::inbox)) sum.queues = store.queues;
    for (const auto& [name, usage] : store.queues.tenants) sum.tenants[name].queues = usage;
    for (const auto& [name, usage] : store.inboxes) {
      add_all(sum.tenants[name].inboxes, usage);
    }
    for (const auto& [name, usage] : store.led) add_all(sum.tenants[name].led, usage);
    for (const auto& [name, usage] : store.retained) {
      add_all(sum.tenants[name].retained, usage);
    }
  }
  return sum;
}

}  // namespace skald::actors
