// The stats that one loop's broker reports to the monitor.
//
// Counters only grow; gauges show the current value. Each tenant that has users gets its own stats,
// which are never removed.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/monitoring/events.h"
#include "mqtt/dispatch/dispatch.h"
#include "mqtt/session/session.h"

namespace skald::broker {

/// The stats of one tenant, on one loop or on a whole node.
struct TenantStats {
  session::Counters traffic;
  std::uint64_t clients = 0;             // connected
  std::uint64_t clients_total = 0;       // since the start
  std::uint64_t in_memory_sessions = 0;  // clients whose session has no record in an inbox range
  std::uint64_t subscriptions = 0;       // excluding those of persistent sessions
  std::uint64_t shared = 0;              // the shared ones among `subscriptions`
  std::uint64_t dropped_inbox_full = 0;  // no room in a persistent session's queue
  std::uint64_t dropped_group_full = 0;  // no room in a shared group or a declared queue
  // Messages that were skipped because the client kept disconnecting without acking them.
  std::uint64_t dropped_set_aside = 0;
  std::uint64_t dropped_fan_out = 0;    // over the per-message or per-second fan-out limit
  std::uint64_t refused_by_rights = 0;  // publishes and subscriptions
  std::uint64_t refused_by_limits = 0;  // a total limit of the tenant was reached
  std::uint64_t retained_refused = 0;
};

/// Gauges of one loop's pending work and memory use. The node's values are the sums over its loops.
struct LoopLoad {
  std::uint64_t match_cache_bytes = 0;
  std::uint64_t handshakes = 0;  // sockets in the HandshakeLine
  std::uint64_t handshakes_abandoned_total = 0;
  std::uint64_t attaching = 0;         // clients between CONNECT and CONNACK
  std::uint64_t acks_waiting = 0;      // SUBACKs and UNSUBACKs that wait for routes
  std::uint64_t inbox_operations = 0;  // sent to inboxes, unanswered
  std::uint64_t inbox_bytes = 0;       // bytes waiting for inboxes, including publishes to fleets
  std::uint64_t retained_held = 0;     // publishes to be stored before they are matched
  std::uint64_t feeds = 0;             // sessions that still wait for retained messages
  // The number of topics that RetainedOrder remembers for new subscriptions.
  std::uint64_t fed_lately = 0;
  std::uint64_t handed_out = 0;  // QoS 2 publishes and wills remembered for deduplication
  std::uint64_t receivers_behind = 0;
  std::uint64_t publishers_held = 0;
  std::uint64_t slow_receivers_total = 0;
  std::uint64_t sys_values = 0;
  std::uint64_t stalled = 0;                 // clients whose window has been full for a minute
  std::uint64_t delivery_channel_bytes = 0;  // for other nodes, not acknowledged
  std::uint64_t delivery_channel_dropped_total = 0;
  std::uint64_t frames_held = 0;   // from other nodes, waiting for the serve lease
  std::uint64_t clients_held = 0;  // connections whose input waits; see Connections::unleased()
  std::uint64_t wills_held = 0;    // waiting for the serve lease
};

/// Broker -> monitor. `round` and `events` are filled in by the shell.
struct LoopReport {
  std::uint64_t round = 0;
  std::uint16_t loop = 0;
  std::vector<std::pair<std::string_view, TenantStats>> tenants;  // names are interned
  session::Counters unnamed;  // traffic of connections before their CONNACK
  dispatch::Dispatch::Counters dispatch;
  LoopLoad load;
  EventCounts events{};
  session::MostAffected most_affected;  // since the previous report
  std::uint64_t connections = 0;
  std::uint64_t connections_total = 0;
  std::uint64_t refused_disk_full = 0;
  std::uint64_t stale_routes = 0;
};

}  // namespace skald::broker
