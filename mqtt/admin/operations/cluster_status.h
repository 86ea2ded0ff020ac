// The nodes and ranges of the cluster, as one node knows them: the answer to `status`. All views
// take the names of nodes from it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/release.h"
#include "mqtt/admin/operations/record.h"

namespace skald::admin {

/// See docs/reference/problems.md. Times are in ms since 1970.
struct ProblemInfo {
  std::string kind;
  std::string severity;  ///< "error" or "warning"
  std::string tenant;    ///< empty: it belongs to no tenant
  std::string subject;
  std::uint64_t since_ms = 0;
  std::string detail;
  std::string effect;
  std::string advice;
  std::string reference;
  std::uint64_t count = 0;           ///< of its events; 0 if it is a state
  std::uint64_t last_ms = 0;         ///< of the latest event
  std::vector<NodeId> nodes;         ///< those that see it
  std::uint64_t muted_until_ms = 0;  ///< 0: not muted
  SKALD_RECORD(kind, severity, tenant, subject, since_ms, detail, effect, advice, reference, count,
               last_ms, nodes, muted_until_ms)

  bool alarms() const { return severity == "error" && muted_until_ms == 0; }
};

/// The status counts a denied publish or subscription for this long.
inline constexpr std::uint64_t kDenialsShownS = 600;

struct NodeInfo {
  NodeId id;
  std::string name;     ///< empty if the asked node has not heard from this node since starting
  std::string address;  ///< the address that other nodes dial; empty if unknown
  bool connected = false;
  std::uint64_t silent_ms = 0;  ///< if not connected: time since it was last heard
  EpochNumber epoch;            ///< when the node began to serve, in ms since 1970; 0: not serving
  bool leaves = false;          ///< an operator is removing the node
  bool drains = false;          ///< an operator is draining the node (DrainNode)
  std::string zone{};
  bool reload_failed = false;  ///< its last reload has failed
  bool other_files = false;    ///< its configuration or user files differ from the asked node's
  bool denies = false;         ///< it sees the problem access_denied or messages_lost
  /// The worst of its certificates and revocation lists: "valid", "expiring" or "expired". Empty if
  /// unknown.
  std::string certificates{};
  bool edge = false;              ///< see `node.role`
  bool scrubs = false;            ///< it has a data directory, and reports the following
  std::uint64_t scrubbed_ms = 0;  ///< when its last complete scrub began, in ms since 1970; 0: none
  std::uint64_t scrub_percent = 0;  ///< of its files, by their size
  std::string damage{};             ///< empty if none is known
  /// If below ClusterStatus::rewrites, the node's files may still hold erased data.
  std::uint64_t rewritten = 0;
  SKALD_RECORD(id, name, address, connected, silent_ms, epoch, leaves, drains, zone, reload_failed,
               other_files, denies, certificates, edge, scrubs, scrubbed_ms, scrub_percent, damage,
               rewritten)
};

/// A range, and this node's copy of it.
struct RangeInfo {
  std::string store;  ///< "dist", "inbox" or "retain"
  RangeId id;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
  NodeId leader;  ///< the range's leader; 0 if this node knows of none
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  bool changing = false;  ///< a membership change is in progress
  /// True if this node has a copy of the range. If false, `applied`, `last`, `bytes` and `halted`
  /// are unset.
  bool here = false;
  std::uint64_t applied = 0;
  std::uint64_t last = 0;   ///< index of the log's last entry
  std::uint64_t bytes = 0;  ///< approximate size on disk
  std::string halted;       ///< why this copy has halted; empty if it has not
  std::string start;        ///< prefix of the range's first key, in hexadecimal; empty: unbounded
  std::uint64_t level = kOldestLevel;
  /// Of an inbox range, rounded, as its leader tells them. The bytes are without garbage.
  std::uint64_t stored_bytes = 0;
  std::uint64_t operations_per_s = 0;
  std::vector<NodeId> incoming{};  ///< nodes that are about to become voters
  std::vector<NodeId> outgoing{};  ///< voters that are about to go
  std::uint64_t compared = 0;      ///< the replicas that the last scrub has compared
  bool differs = false;            ///< they are not all equal
  SKALD_RECORD(store, id, conf_ver, boundary_ver, leader, voters, learners, changing, here, applied,
               last, bytes, halted, start, level, stored_bytes, operations_per_s, incoming,
               outgoing, compared, differs)
};

/// A numeric balancer setting that operators can change with `skald ctl tune`.
struct SettingInfo {
  std::string balancer;  ///< the balancer's name, such as "inbox.range_split"
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t configured = 0;  ///< the value configured on the asked node
  bool changed = false;          ///< an operator has changed the value
  SKALD_RECORD(balancer, name, value, configured, changed)
};

/// A budget of one node that limits what the cluster can store.
struct BottleneckInfo {
  std::string budget;  ///< "disk" or "stored_memory"
  std::string node;    ///< its name
  std::uint64_t free_bytes = 0;
  std::vector<std::string> full_tenants;  ///< they have used up their share of it
  bool more = false;                      ///< further tenants are full
  SKALD_RECORD(budget, node, free_bytes, full_tenants, more)
};

struct ClusterStatus {
  NodeId self;
  std::string version;
  std::uint64_t uptime_s = 0;
  ClusterId cluster;               ///< the cluster's id; 0: no cluster, or not decided yet
  std::vector<std::string> waits;  ///< why this node does not serve clients; empty if it serves
  std::vector<NodeInfo> nodes;     ///< all known nodes, including this one
  std::vector<RangeInfo> ranges;
  /// The balancers that are switched off on this node, such as "inbox.range_leader".
  std::vector<std::string> balancers_off;
  /// The current problems of this node's bridges, such as "cloud: down: ...".
  std::vector<std::string> bridge_troubles;
  std::uint64_t may_fail = 0;  ///< how many more nodes may fail before a range loses its quorum
  std::string reload_error{};  ///< why the last reload of this node has failed
  /// The cluster's data format version (docs/guides/upgrades.md).
  std::uint64_t level = kOldestLevel;
  std::uint64_t supported_level = kOldestLevel;  ///< the highest level that this release supports
  std::vector<SettingInfo> balancer_settings{};
  /// Denied on this node within kDenialsShownS.
  std::uint64_t denied_publishes = 0;
  std::uint64_t denied_subscriptions = 0;
  std::vector<std::string> role_warnings{};  ///< probable mistakes in roles and default roles
  /// This node's files with a certificate or revocation list that has expired, or soon will.
  std::vector<std::string> expired{};
  std::vector<std::string> expiring{};
  std::vector<BottleneckInfo> room{};
  std::vector<ProblemInfo> problems{};  ///< the first ten of the cluster
  bool more_problems = false;
  std::uint64_t rewrites = 0;  ///< the number of erasures and deleted tenants so far
  SKALD_RECORD(self, version, uptime_s, cluster, waits, nodes, ranges, balancers_off,
               bridge_troubles, may_fail, reload_error, level, supported_level, balancer_settings,
               denied_publishes, denied_subscriptions, role_warnings, expired, expiring, room,
               problems, more_problems, rewrites)
};

}  // namespace skald::admin
