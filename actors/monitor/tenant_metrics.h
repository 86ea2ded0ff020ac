// The metrics from the reports of loops and stores: their own, and those of tenants, queues and
// streams. Pure.
//
// Tenants are sorted by name, and only the first kMetricTenants are listed.
#pragma once

#include "actors/monitor/metric_families.h"
#include "mqtt/operations/admin/stats.h"

namespace skald::actors {

constexpr std::size_t kMetricTenants = 1000;

/// The stats of the loops and stores, and the events. `events` are those of the monitor itself.
void add_round_metrics(const admin::NodeSummary& summary,
                       const std::vector<admin::StoreReport>& stores,
                       const broker::EventCounts& events, Families& out);
void add_tenant_metrics(const admin::NodeSummary& summary, Families& out);

}  // namespace skald::actors
