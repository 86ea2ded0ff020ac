// The metrics of tenants, and of their queues and streams. Pure.
//
// Tenants are sorted by name, and only the first kMetricTenants are listed.
#pragma once

#include "actors/monitor/metric_families.h"
#include "mqtt/admin/stats.h"

namespace skald::actors {

constexpr std::size_t kMetricTenants = 1000;

void add_tenant_metrics(const admin::NodeSummary& summary, Families& out);

}  // namespace skald::actors
