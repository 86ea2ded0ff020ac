// Stats that loops and stores report to the monitor once a second, and their totals per tenant and
// for the node.
//
// Counters only grow; gauges are current values. Reports name only the tenants that have changed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/broker/monitoring/events.h"
#include "mqtt/broker/monitoring/stats.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/state/inbox/session.h"
#include "mqtt/state/queue/machine.h"
#include "mqtt/state/retain/state_machine.h"

namespace skald::admin {

using broker::EventCounts;
using broker::LoopReport;
using broker::TenantStats;

/// Monitor -> loop actor, store: asks for stats.
struct ReportWanted {
  bool is_first = false;  ///< the monitor knows no tenant yet
};
/// Stats of the declared queues, shared groups and streams in the inbox store.
struct QueuesReport {
  static constexpr std::size_t kListedMax = 500;

  /// Up to kListedMax queues from the ranges that this node leads. Declared queues are preferred,
  /// then the largest groups. The number is limited because queue names become metric labels.
  std::vector<QueueInfo> listed;
  std::uint64_t not_listed = 0;
  std::uint64_t led_messages = 0;  ///< in the queues that this node leads, except those of sinks
  // Number of publishers and former members that queues remember in order to recognize repeated
  // requests (queue::RecentNumbers).
  std::uint64_t remembered = 0;
  std::uint64_t forgotten = 0;
  /// Up to kListedMax streams, each with the partitions that this node leads. If there are very
  /// many partitions, reports share one list for some seconds.
  std::shared_ptr<const std::vector<StreamInfo>> streams =
      std::make_shared<std::vector<StreamInfo>>();
};
/// The usage of one tenant in all inbox replicas of this node.
struct InboxStats {
  inbox::Usage inboxes;
  /// The same in only those ranges that this node leads. Summing it over all nodes therefore counts
  /// each session once.
  inbox::Usage led;
  queue::Usage queues;
};
/// Store -> monitor: the store's stats, in reply to ReportWanted.
struct StoreReport {
  std::uint16_t store = 0;      // the reporting store's StoreKind, as a number
  bool failing = false;         // the store's disk or the log's disk is failing
  std::uint64_t elections = 0;  // won after a range had lost its leader
  StatList stats;
  std::vector<std::pair<std::string, InboxStats>> inboxes;
  std::vector<inbox::LostSession> lost_sessions;  // since the last report
  std::vector<std::pair<std::string, retain::StateMachine::Usage>> retained;
  QueuesReport queues;
  std::vector<problem::Symptom> symptoms;  // since the last report
};

/// Stats of one tenant on this node, from all reports.
struct TenantSummary : InboxStats {
  TenantStats stats;  ///< its drops include those of stores, bridges and sinks
  retain::StateMachine::Usage retained;
  std::uint64_t expired_before = 0;  ///< the part of `led.expired` from earlier tenants of its name

  std::uint64_t dropped() const { return stats.traffic.dropped.total(); }
  std::uint64_t subscriptions() const { return stats.subscriptions + inboxes.subscriptions; }
  std::uint64_t shared_subscriptions() const { return stats.shared + inboxes.shared; }
};

struct NodeSummary {
  std::map<std::string, TenantSummary, std::less<>> tenants;
  TenantSummary all_tenants;  ///< their sum
  session::Counters unnamed;
  StatList of_loops;  ///< their sums; empty before the first reports
  EventCounts events{};
  std::uint64_t connections = 0;
  std::uint64_t connections_total = 0;
  std::vector<std::uint64_t> connections_by_loop;
  QueuesReport queues;
};

/// The counters of queues, under the names that operators see.
QueueCounts counts_of(const queue::Counters& counters);
QueueDrops drops_of(const queue::Counters& counters);
/// The stats of the whole node, as if it were one tenant; includes traffic that belongs to no
/// tenant.
TenantSummary whole_of(const NodeSummary& summary);
/// For each tenant that has changed: where its readings are, and what they were.
using TenantsBefore = std::map<std::string_view, std::pair<const TenantSummary*, TenantSummary>>;
/// Moves the tenants of a report into the summary.
void take_tenants(LoopReport& report, NodeSummary& to, TenantsBefore& before);
void take_tenants(StoreReport& report, NodeSummary& to, TenantsBefore& before);
void add_drops(const mqtt::DropsByTenant& drops, NodeSummary& to, TenantsBefore& before);
/// Sets the tenant's counters to 0. They stay in the sums of the node.
void restart_counters(TenantSummary& tenant);
/// Sums all else anew. Requires: one report from each loop and store.
void sum_up(const std::vector<LoopReport>& loops, const std::vector<StoreReport>& stores,
            NodeSummary& sum);

}  // namespace skald::admin
