// The stats that one loop's broker reports to the monitor.
//
// Counters only grow; gauges show the current value. Each tenant that has users gets its own stats,
// which are never removed.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/stat.h"
#include "mqtt/access/auth/shown_certificate.h"
#include "mqtt/access/tenant/share.h"
#include "mqtt/broker/monitoring/events.h"
#include "mqtt/broker/session/session.h"

namespace skald::broker {

/// Adds each field of `more`, so many `times`, to that of `to`. All must be std::uint64_t.
template <class T>
void add_fields(T& to, const T& more, int times = 1) {
  using Fields = std::array<std::uint64_t, sizeof(T) / sizeof(std::uint64_t)>;
  auto sums = std::bit_cast<Fields>(to);
  const auto terms = std::bit_cast<Fields>(more);
  for (std::size_t i = 0; i < sums.size(); ++i)
    sums[i] += terms[i] * static_cast<std::uint64_t>(times);
  to = std::bit_cast<T>(sums);
}

/// The stats of one tenant, on one loop or on a whole node.
struct TenantStats {
  session::Counters traffic;             // in a LoopReport, it includes own_traffic
  session::Counters own_traffic;         // that of the clients that the node itself has connected
  std::uint64_t clients = 0;             // clients that are connected now
  std::uint64_t own_clients = 0;         // the node's own clients, which the other two leave out
  std::uint64_t clients_total = 0;       // clients that have connected since the start
  std::uint64_t in_memory_sessions = 0;  // clients whose session has no record in an inbox range
  std::uint64_t subscriptions = 0;       // current subscriptions of transient sessions
  std::uint64_t shared = 0;              // the shared ones among `subscriptions`
  std::uint64_t refused_by_rights = 0;   // publishes and subscriptions that lacked permission
  // Requests refused because of a tenant's limit, or because the copies of a message for its queues
  // would take too much memory.
  std::uint64_t refused_by_limits = 0;
  std::uint64_t retained_refused = 0;
  std::uint64_t overtaken = 0;  // times that a reader of a stream has missed erased messages
};

/// Broker -> monitor: all stats of one loop. The loop actor fills in `events`.
struct LoopReport {
  std::uint16_t loop = 0;
  // Names are interned. See Broker::report() for the values.
  std::vector<std::pair<std::string_view, TenantStats>> tenants;
  std::vector<std::string> sys_tenants;  // those that have begun to read $SYS
  session::Counters unnamed;             // traffic of connections before their CONNACK
  StatList stats;                        // the same rows from each loop
  bool shares_connections = false;       // TenantLimits::shares_connections()
  tenant::BudgetUse delivery_memory;  // bytes in the queues and unread output of connected sessions
  tenant::BudgetUse transit_memory;   // bytes of copies on their way to ranges and other nodes
  EventCounts events{};
  // The clients and queues that have lost the most messages since the previous report.
  session::MostAffected most_affected;
  std::vector<problem::Symptom> symptoms;            // since the previous report
  std::vector<auth::ShownCertificate> certificates;  // likewise
  std::uint64_t connections = 0;
  std::uint64_t connections_total = 0;
};

}  // namespace skald::broker
