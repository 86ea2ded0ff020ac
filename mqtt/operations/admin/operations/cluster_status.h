// The nodes and ranges of the cluster, as one node knows them: the answer to `status`. All views
// take the names of nodes from it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/release.h"
#include "mqtt/operations/admin/operations/record.h"

namespace skald::admin {

/// The names of all kinds of problems.
std::span<const std::string_view> problem_kinds();

/// See docs/reference/problems.md.
struct ProblemInfo {
  std::string kind;            ///< its kind, which `explain` describes. One of problem_kinds()
  std::string severity;        ///< one of "error" or "warning"
  std::string tenant;          ///< its tenant; empty: none
  std::string subject;         ///< the node, client, queue or other thing that has it
  std::uint64_t since_ms = 0;  ///< when it began, in ms since 1970
  std::string detail;          ///< the facts of this case
  std::string effect;          ///< its effect on users
  std::string advice;          ///< how to mend it
  std::string reference;       ///< its place in the documentation
  std::uint64_t count = 0;     ///< the number of its events; 0 if it is a state
  std::uint64_t last_ms = 0;   ///< its latest event, in ms since 1970
  std::vector<NodeId> nodes;   ///< the nodes that see it
  std::uint64_t muted_until_ms = 0;  ///< the end of its mute, in ms since 1970; 0: not muted
  SKALD_RECORD(kind, severity, tenant, subject, since_ms, detail, effect, advice, reference, count,
               last_ms, nodes, muted_until_ms)

  bool alarms() const { return severity == "error" && muted_until_ms == 0; }
};

/// The status counts a denied publish or subscription for this long.
inline constexpr std::uint64_t kDenialsShownS = 600;

struct NodeInfo {
  NodeId id;                    ///< the node's id
  std::string name;             ///< its name; empty if the asked node has not heard from it yet
  std::string address;          ///< the address that other nodes dial; empty if unknown
  bool connected = false;       ///< the asked node reaches it
  std::uint64_t silent_ms = 0;  ///< if not connected: time since it was last heard
  EpochNumber epoch;            ///< when the node began to serve, in ms since 1970; 0: not serving
  bool leaves = false;          ///< an operator is removing the node
  bool drains = false;          ///< an operator is draining the node
  std::string zone{};           ///< its failure zone; empty: none
  bool reload_failed = false;   ///< its last reload has failed
  bool other_files = false;     ///< its configuration or user files differ from the asked node's
  bool denies = false;          ///< it sees the problem access_denied or messages_lost
  /// Its worst certificate or revocation list: one of "valid", "expiring", "expired" or "".
  std::string certificates{};
  bool edge = false;                ///< it is an edge node, which stores nothing
  bool scrubs = false;              ///< it has a data directory, whose files it checks
  std::uint64_t scrubbed_ms = 0;    ///< when its last whole scrub began, in ms since 1970; 0: none
  std::uint64_t scrub_percent = 0;  ///< the progress of its scrub
  std::string damage{};             ///< the damage in its files; empty if none is known
  std::uint64_t rewritten = 0;      ///< if below `rewrites`, its files may still hold erased data
  SKALD_RECORD(id, name, address, connected, silent_ms, epoch, leaves, drains, zone, reload_failed,
               other_files, denies, certificates, edge, scrubs, scrubbed_ms, scrub_percent, damage,
               rewritten)
};

inline constexpr std::string_view kStoreNames[] = {"dist", "inbox", "retain"};

/// A range, and this node's copy of it.
struct RangeInfo {
  std::string store;               ///< the store that it is a part of. One of kStoreNames
  RangeId id;                      ///< the range's id
  std::uint64_t conf_ver = 0;      ///< the version of its membership
  std::uint64_t boundary_ver = 0;  ///< the version of its boundaries
  NodeId leader;                   ///< the node that leads it, if the asked node knows one
  std::vector<NodeId> voters;      ///< the nodes whose copies vote
  std::vector<NodeId> learners;    ///< the nodes whose copies do not vote
  bool changing = false;           ///< a membership change is in progress
  /// The asked node has a copy. Otherwise `applied`, `last`, `bytes` and `halted` are empty.
  bool here = false;
  std::uint64_t applied = 0;  ///< index of the last log entry that this copy has applied
  std::uint64_t last = 0;     ///< index of the log's last entry
  std::uint64_t bytes = 0;    ///< approximate size on disk
  std::string halted;         ///< why this copy has halted; empty if it has not
  std::string start;          ///< prefix of the range's first key, in hexadecimal; empty: unbounded
  std::uint64_t level = kOldestLevel;  ///< the level of its data formats
  std::uint64_t stored_bytes = 0;      ///< of an inbox range: the size of its data, rounded
  std::uint64_t operations_per_s = 0;  ///< of an inbox range: its load, rounded
  std::vector<NodeId> incoming{};      ///< nodes that are about to become voters
  std::vector<NodeId> outgoing{};      ///< voters that are about to go
  std::uint64_t compared = 0;          ///< the replicas that the last scrub has compared
  bool differs = false;                ///< they are not all equal
  SKALD_RECORD(store, id, conf_ver, boundary_ver, leader, voters, learners, changing, here, applied,
               last, bytes, halted, start, level, stored_bytes, operations_per_s, incoming,
               outgoing, compared, differs)
};

/// A numeric balancer setting that operators can change with `skald ctl tune`.
struct SettingInfo {
  std::string balancer;          ///< the balancer's name, such as "inbox.range_split"
  std::string name;              ///< the setting, such as "max_ranges"
  std::uint64_t value = 0;       ///< the value in force
  std::uint64_t configured = 0;  ///< the value configured on the asked node
  bool changed = false;          ///< an operator has changed the value
  SKALD_RECORD(balancer, name, value, configured, changed)
};

/// A budget of one node that limits what the cluster can store.
struct BottleneckInfo {
  std::string budget;                     ///< one of "disk" or "stored_memory"
  std::string node;                       ///< the name of the node that has the least of it
  std::uint64_t free_bytes = 0;           ///< the part that is free
  std::vector<std::string> full_tenants;  ///< the tenants that have used up their share of it
  bool more = false;                      ///< further tenants are full
  SKALD_RECORD(budget, node, free_bytes, full_tenants, more)
};

struct ClusterStatus {
  NodeId self;                 ///< the node that was asked
  std::string version;         ///< its release of Skald, such as "2.0.0"
  std::uint64_t uptime_s = 0;  ///< the time since its start
  ClusterId cluster;  ///< the cluster's id; none for a single node, or before it is decided
  std::vector<std::string> waits;  ///< why this node does not serve clients; empty if it serves
  std::vector<NodeInfo> nodes;     ///< all known nodes, including this one
  std::vector<RangeInfo> ranges;   ///< the ranges into which the stored data is divided
  /// The balancers that are switched off on this node, such as "inbox.range_leader".
  std::vector<std::string> balancers_off;
  /// The current problems of this node's bridges, such as "cloud: down: ...".
  std::vector<std::string> bridge_troubles;
  std::uint64_t may_fail = 0;  ///< how many more nodes may fail before a range loses its quorum
  std::string reload_error{};  ///< why the last reload of this node has failed
  std::uint64_t level = kOldestLevel;            ///< the level of the cluster's data formats
  std::uint64_t supported_level = kOldestLevel;  ///< the highest level that this release supports
  std::vector<SettingInfo> balancer_settings{};  ///< the settings of the balancers
  /// Publishes that this node has denied in the last 10 minutes.
  std::uint64_t denied_publishes = 0;
  std::uint64_t denied_subscriptions = 0;    ///< subscriptions that it has denied in that time
  std::vector<std::string> role_warnings{};  ///< probable mistakes in roles and default roles
  std::vector<std::string> expired{};   ///< this node's expired certificates and revocation lists
  std::vector<std::string> expiring{};  ///< those of its files that expire soon
  std::vector<BottleneckInfo> room{};   ///< the budgets that limit what the cluster can store
  std::vector<ProblemInfo> problems{};  ///< the first ten problems of the cluster
  bool more_problems = false;           ///< there are more problems
  std::uint64_t rewrites = 0;           ///< the number of erasures and deleted tenants so far
  SKALD_RECORD(self, version, uptime_s, cluster, waits, nodes, ranges, balancers_off,
               bridge_troubles, may_fail, reload_error, level, supported_level, balancer_settings,
               denied_publishes, denied_subscriptions, role_warnings, expired, expiring, room,
               problems, more_problems, rewrites)
};

}  // namespace skald::admin
