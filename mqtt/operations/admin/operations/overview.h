// The operations (operation.h) that show how the cluster is doing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/journal.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/problems.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/usage.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

struct ShowStatus {
  using Answer = ClusterStatus;
  static constexpr OperationInfo kInfo{
      .name = "status",
      .help = "whether the node serves its clients, and what it waits for",
      .details = "The answer has the nodes and ranges of the cluster, as this node knows them.",
      .role = config::Role::read,
      .handler = {.needs = Handler::nothing}};

  static std::string view(const ClusterStatus& status, const ClusterStatus&) {
    return status_text(status);
  }
};

/// This command has no `role`, which keeps it out of the HTTP API. HTTP clients use /readyz and
/// /livez instead.
struct CheckHealth {
  static constexpr OperationInfo kInfo{
      .name = "health",
      .help = "whether the node is ready; if not, the exit code is 1",
      .handler = {.needs = Handler::nothing}};

  bool live = false;

  Parameters parameters() {
    return {{"live", &live, "--live", "fail only if the node hangs, and needs a restart"}};
  }
};

/// The stats of one node. Counters start at 0 when the process starts. Clients, sessions and queued
/// messages are each counted by one node only, so they can be summed over the cluster. Retained
/// messages cannot, because every node counts all of them.
struct NodeStats {
  NodeId node;                         ///< the node; its counters start at 0 with its process
  std::uint64_t measured_ms = 0;       ///< the time of the reading, by a clock that never jumps
  std::uint64_t uptime_s = 0;          ///< the time since its start
  std::uint64_t clients = 0;           ///< connected clients, without the node's own
  std::uint64_t sessions = 0;          ///< persistent sessions, connected or not
  std::uint64_t queued = 0;            ///< messages queued for persistent sessions
  std::uint64_t in_queues = 0;         ///< messages in declared queues and groups, and delayed ones
  std::uint64_t retained = 0;          ///< retained messages; each node counts all of them
  std::uint64_t received = 0;          ///< messages from clients
  std::uint64_t sent = 0;              ///< messages to clients
  std::uint64_t dropped = 0;           ///< messages dropped instead of delivered
  std::uint64_t received_bytes = 0;    ///< bytes from clients
  std::uint64_t sent_bytes = 0;        ///< bytes to clients
  std::uint64_t cpu_ms = 0;            ///< processor time used
  std::uint64_t memory_bytes = 0;      ///< resident memory
  std::uint64_t failed_logins = 0;     ///< logins that have failed
  std::uint64_t denied_publishes = 0;  ///< publishes that the permissions have denied
  std::uint64_t denied_subscriptions = 0;  ///< subscriptions that the permissions have denied
  std::uint64_t http_connections = 0;      ///< open connections to the HTTP port
  std::uint64_t http_requests = 0;         ///< HTTP requests answered
  std::uint64_t http_displaced = 0;        ///< HTTP connections closed to make room for newer ones
  std::uint64_t api_waiting = 0;           ///< API requests that wait for their turn
  std::uint64_t api_busy = 0;              ///< API requests that have waited in vain
  std::uint64_t started_ms = 0;            ///< the start of its process, in ms since 1970
  SKALD_RECORD(node, measured_ms, uptime_s, clients, sessions, queued, in_queues, retained,
               received, sent, dropped, received_bytes, sent_bytes, cpu_ms, memory_bytes,
               failed_logins, denied_publishes, denied_subscriptions, http_connections,
               http_requests, http_displaced, api_waiting, api_busy, started_ms)
};

struct Stats {
  Scope scope;                   ///< the nodes that have answered
  std::vector<NodeStats> nodes;  ///< one row for each node, or with `history` for each 10 s
  SKALD_RECORD(scope, nodes)
};

struct ListStats {
  using Answer = Stats;
  static constexpr OperationInfo kInfo{.name = "stats",
                                       .help = "clients, messages and memory of each node",
                                       .role = config::Role::read,
                                       .handler = {Handler::parts, Handler::own, Handler::all}};

  bool history = false;

  Parameters parameters() {
    return {{"history", &history, {}, "also the last hour in steps of 10 s, oldest first"}};
  }
  void merge(Stats& whole, Stats& part) const { join(whole.nodes, part.nodes, &NodeStats::node); }
  static std::string view(const Stats& answer, const ClusterStatus& status) {
    Rows rows = {{"NODE", "CLIENTS", "SESSIONS", "QUEUED", "RETAINED", "RECEIVED", "SENT",
                  "DROPPED", "MEMORY", "UP"}};
    for (const NodeStats& one : answer.nodes) {
      rows.push_back({name_of(status, one.node), std::to_string(one.clients),
                      std::to_string(one.sessions), std::to_string(one.queued),
                      std::to_string(one.retained), std::to_string(one.received),
                      std::to_string(one.sent), std::to_string(one.dropped),
                      size_text(one.memory_bytes), duration_text(one.uptime_s)});
    }
    return table(rows) + below(answer.scope, status, false);
  }
};

struct WaitInfo {
  NodeId node;                 ///< the node on which it waits
  std::string what;            ///< one of "client", "publish", "delayed", "request" or "actor"
  std::string name;            ///< the client id, topic, store or actor
  std::uint64_t waits_ms = 0;  ///< how long it has waited
  std::string reason;          ///< why it waits
  SKALD_RECORD(node, what, name, waits_ms, reason)
};

struct Waits {
  Scope scope;                  ///< the nodes that have answered
  std::vector<WaitInfo> waits;  ///< the waits, the longest first
  bool more = false;            ///< there are more rows
  SKALD_RECORD(scope, waits, more)
};

struct ListWaits {
  using Answer = Waits;
  static constexpr OperationInfo kInfo{
      .name = "waits",
      .help = "clients, requests and actors that have waited for over a second",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::loops | Handler::stores | Handler::own, Handler::all}};

  std::uint64_t limit = kRowsUsual;

  Parameters parameters() { return {limit_parameter(limit)}; }
  void merge(Waits& whole, Waits& part) const {
    const auto longest_first = [](const WaitInfo& one) { return ~one.waits_ms; };
    whole.more |= join(whole.waits, part.waits, longest_first, rows_of(limit));
  }
  static std::string view(const Waits& answer, const ClusterStatus& status) {
    if (answer.waits.empty()) {
      return absence("Nothing waits for longer than a second.\n", answer.scope) +
             below(answer.scope, status, false);
    }
    Rows rows = {{"NODE", "WHAT", "NAME", "SINCE", "REASON"}};
    for (const WaitInfo& one : answer.waits) {
      rows.push_back({name_of(status, one.node), one.what, config::escaped(one.name),
                      duration_text(one.waits_ms / 1000), config::escaped(one.reason)});
    }
    return table(rows) + below(answer.scope, status, answer.more);
  }
};

/// A socket on which a node listens for clients or operators.
struct ListenerInfo {
  NodeId node;           ///< the node that listens
  std::string address;   ///< such as "127.0.0.1:1883", or the path of a unix socket
  std::string protocol;  ///< one of "mqtt", "websocket" or "http"
  bool tls = false;      ///< it speaks TLS
  std::uint64_t certificate_ends_ms = 0;  ///< its certificate's expiry, in ms since 1970; 0: none
  bool proxy = false;                     ///< client addresses are reported by a proxy
  SKALD_RECORD(node, address, protocol, tls, certificate_ends_ms, proxy)
};

struct Listeners {
  Scope scope;                          ///< the nodes that have answered
  std::vector<ListenerInfo> listeners;  ///< the listeners of all nodes
  SKALD_RECORD(scope, listeners)
};

struct ListListeners {
  using Answer = Listeners;
  static constexpr OperationInfo kInfo{
      .name = "listeners",
      .help = "the addresses on which each node listens, and their protocols",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own, Handler::all}};

  void merge(Listeners& whole, Listeners& part) const {
    join(whole.listeners, part.listeners, &ListenerInfo::node);
  }
  static std::string view(const Listeners& answer, const ClusterStatus& status) {
    Rows rows = {{"NODE", "ADDRESS", "PROTOCOL", "TLS", "CERTIFICATE ENDS (UTC)", "PROXY"}};
    for (const ListenerInfo& one : answer.listeners) {
      rows.push_back({name_of(status, one.node), or_dash(one.address), or_dash(one.protocol),
                      one.tls ? "yes" : "no",
                      one.certificate_ends_ms != 0 ? time_text(one.certificate_ends_ms) : "-",
                      one.proxy ? "yes" : "no"});
    }
    return table(rows) + below(answer.scope, status, false);
  }
};

struct VersionInfo {
  NodeId node;          ///< the node
  std::string version;  ///< its release of Skald, such as "2.0.0"
  SKALD_RECORD(node, version)
};

struct Versions {
  Scope scope;                     ///< the nodes that have answered
  std::vector<VersionInfo> nodes;  ///< one row for each node
  SKALD_RECORD(scope, nodes)
};

struct ListVersions {
  using Answer = Versions;
  static constexpr OperationInfo kInfo{
      .name = "versions",
      .help = "the release of Skald that each node runs",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own, Handler::all, Handler::open_stores}};

  void merge(Versions& whole, Versions& part) const {
    join(whole.nodes, part.nodes, &VersionInfo::node);
  }
  static std::string view(const Versions& answer, const ClusterStatus& status) {
    Rows rows = {{"NODE", "VERSION"}};
    for (const VersionInfo& one : answer.nodes)
      rows.push_back({name_of(status, one.node), one.version});
    return table(rows) + below(answer.scope, status, false);
  }
};

inline constexpr Task<ShowStatus, ListProblems, ExplainProblem, MuteProblem, UnmuteProblem,
                      ReadJournal, ShowTimeline, CheckHealth, ListStats, ShowUsage, ListWaits,
                      ListListeners, ListVersions>
    kOverviewTask{"Overview"};

}  // namespace skald::admin
