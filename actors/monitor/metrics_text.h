// Pure functions that format a node's stats in the Prometheus text format.
//
// Labels name things such as tenants, stores, ranges, peers and queues. There is no label for a
// topic or a client id. Tenants are sorted by name, and only the first kMetricTenants are listed.
// The metric skald_tenants_not_listed tells how many are left out.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/monitor/tenant_metrics.h"
#include "actors/operations/backups.h"
#include "actors/operations/integrations.h"
#include "actors/operations/stats.h"
#include "actors/state/bridge_status.h"
#include "actors/state/log_stats.h"
#include "actors/state/peer_stats.h"
#include "balancers/cluster/ready.h"
#include "config/base/release.h"
#include "mqtt/journal/buffer.h"
#include "mqtt/node/expiry.h"
#include "mqtt/problems/watch.h"
#include "mqtt/records/table.h"
#include "mqtt/tenant/outlook.h"
#include "mqtt/tenant/usage.h"

namespace skald::actors {

struct AuthStats {
  std::uint64_t failures = 0;
  std::uint64_t limited = 0;
  std::uint64_t refused_busy = 0;
  std::uint64_t remembered = 0;
  std::uint64_t waiting = 0;
  std::uint64_t running = 0;
  std::uint64_t tokens = 0;
  std::uint64_t token_bytes = 0;
  std::uint64_t http_requests = 0;
  std::uint64_t http_failures = 0;
  std::uint64_t http_remembered = 0;
  std::uint64_t http_refused = 0;
  std::uint64_t http_waiting = 0;
  std::uint64_t http_running = 0;
  std::uint64_t key_fetches = 0;
  std::uint64_t key_fetch_failures = 0;
};
struct ProcessStats {
  double cpu_s = 0;
  double start_time_s = 0;  // since 1970
  std::uint64_t resident_bytes = 0;
  std::uint64_t resident_bytes_max = 0;
  std::uint64_t threads = 0;
  std::uint64_t open_fds = 0;
  std::uint64_t max_fds = 0;
};

/// Inputs for the metrics that do not come from the reports of loops and stores.
struct NodeFacts {
  std::string node;  // the node's name
  std::uint64_t uptime_s = 0;
  std::uint64_t connections_refused = 0;
  std::uint64_t connections_max = 0;
  bool ready = false;
  bool disk_full = false;
  std::uint64_t scrubbed_s = 0;
  std::uint64_t ballast_bytes = 0;
  std::uint64_t backlog_bytes = 0;
  bool reload_failed = false;
  std::uint64_t nodes_with_other_files = 0;
  std::uint64_t level = kOldestLevel;
  std::uint64_t queue_memory = 0;
  std::uint64_t queue_memory_max = 0;
  std::vector<node::Expiry> expiries;
  EventCounts events{};  // events that the monitor itself noted
  AuthStats logins;
  ProcessStats process;
  std::vector<std::pair<std::string, StatList>> stores;
  std::vector<tenant::Usage::Limited> limited;
  std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook;  // null at first
  bool limits_room = true;
  const LogStats* log = nullptr;             // must stay valid until metrics_text() returns
  const problem::Watch* problems = nullptr;  // likewise
  const journal::Buffer* journal = nullptr;
  std::vector<PeerStats> peers;
  std::int64_t margin = 0;  // further node failures that the cluster can survive
  std::map<std::string, BridgeStats> bridges;
  std::vector<admin::SinkInfo> sinks;
  // The voter counts of the ranges that this node leads; null without a cluster.
  std::shared_ptr<const std::vector<cluster::RangeVoters>> voters;
  std::uint64_t filters = 0;
  std::uint64_t lines_dropped = 0;
  std::uint64_t http_connections = 0;
  std::uint64_t http_requests = 0;
  std::uint64_t http_refused = 0;
  std::uint64_t http_timeouts = 0;
  std::uint64_t http_displaced = 0;
  admin::BackupInfo backups;
  std::uint64_t api_waiting = 0;
  std::uint64_t api_busy = 0;
  records::TableRef records;
  std::uint64_t ctl_questions = 0;
  std::uint64_t ctl_displaced = 0;
};

std::string metrics_text(const NodeSummary& summary, const NodeFacts& facts);

}  // namespace skald::actors
