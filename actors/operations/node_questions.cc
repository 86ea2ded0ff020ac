// The descriptors of the questions and commands about the activity and settings of nodes.
#include <tuple>

#include "actors/operations/descriptor.h"
#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/keys.h"

namespace skald::admin {

namespace {

constexpr Handler kThisProcess{Handler::parts, Handler::own, Handler::asked, Handler::nothing};

std::string actors_text(const Actors& answer, const ClusterStatus& status) {
  Rows rows = {{"NODE", "THREAD", "ACTOR", "WAITING", "HANDLED", "STATE"}};
  for (const ActorInfo& one : answer.actors) {
    rows.push_back({name_of(status, one.node), one.thread, one.kind, std::to_string(one.waiting),
                    std::to_string(one.handled), or_dash(one.state)});
  }
  return table(rows) + below(answer.scope, status, answer.more);
}

std::string stats_text(const Stats& answer, const ClusterStatus& status) {
  Rows rows = {{"NODE", "CLIENTS", "SESSIONS", "QUEUED", "RETAINED", "RECEIVED", "SENT", "DROPPED",
                "MEMORY", "UP"}};
  for (const NodeStats& one : answer.nodes) {
    rows.push_back({name_of(status, one.node), std::to_string(one.clients),
                    std::to_string(one.sessions), std::to_string(one.queued),
                    std::to_string(one.retained), std::to_string(one.received),
                    std::to_string(one.sent), std::to_string(one.dropped),
                    size_text(one.memory_bytes), duration_text(one.uptime_s)});
  }
  return table(rows) + below(answer.scope, status, false);
}

std::string listeners_text(const Listeners& answer, const ClusterStatus& status) {
  Rows rows = {{"NODE", "ADDRESS", "PROTOCOL", "TLS", "CERTIFICATE ENDS (UTC)", "PROXY"}};
  for (const ListenerInfo& one : answer.listeners) {
    rows.push_back({name_of(status, one.node), or_dash(one.address), or_dash(one.protocol),
                    one.tls ? "yes" : "no", one.tls ? time_text(one.certificate_ends_ms) : "-",
                    one.proxy ? "yes" : "no"});
  }
  return table(rows) + below(answer.scope, status, false);
}

std::string waits_text(const Waits& answer, const ClusterStatus& status) {
  if (answer.waits.empty()) {
    return "Nothing waits for longer than a second.\n" + below(answer.scope, status, false);
  }
  Rows rows = {{"NODE", "WHAT", "NAME", "SINCE", "REASON"}};
  for (const WaitInfo& one : answer.waits) {
    rows.push_back({name_of(status, one.node), one.what, config::escaped(one.name),
                    duration_text(one.waits_ms / 1000), config::escaped(one.reason)});
  }
  return table(rows) + below(answer.scope, status, answer.more);
}

std::string limits_text(const Limits& answer, const ClusterStatus&) {
  if (answer.limits.empty()) return "No tenant has limits of its own.\n";
  Rows rows = {{"TENANT", "LIMIT", "VALUE", "USED", "CHANGED"}};
  for (const LimitInfo& one : answer.limits) {
    rows.push_back({one.tenant, one.name, std::to_string(one.value),
                    one.counted ? std::to_string(one.used) : "-",
                    one.changed ? "from " + std::to_string(one.configured) : "-"});
  }
  return table(rows) + (answer.more ? "There are more: name a tenant.\n" : "");
}

std::string bridges_text(const Bridges& answer, const ClusterStatus& status) {
  Rows rows = {{"BRIDGE", "NODE", "UP", "CONNECTS", "SENT", "RECEIVED", "DROPPED", "TROUBLE"}};
  for (const BridgeInfo& one : answer.bridges) {
    rows.push_back({one.name, name_of(status, one.node), one.up ? "yes" : "no",
                    std::to_string(one.connects), std::to_string(one.sent),
                    std::to_string(one.received), std::to_string(one.dropped),
                    or_dash(one.troubles.empty() ? "" : one.troubles.front())});
  }
  return table(rows) + below(answer.scope, status, false);
}

std::string sinks_text(const Sinks& answer, const ClusterStatus& status) {
  if (answer.sinks.empty()) return "There is no sink.\n" + below(answer.scope, status, false);
  Rows rows = {{"SINK", "TYPE", "NODE", "STATE", "LAG", "OLDEST", "DELIVERED", "DEAD"}};
  std::string notes;
  for (const SinkInfo& one : answer.sinks) {
    rows.push_back({one.name, or_dash(one.type), one.node ? name_of(status, one.node) : "-",
                    one.state, std::to_string(one.lag_messages), duration_text(one.lag_s),
                    std::to_string(one.delivered), std::to_string(one.dead_letters)});
    if (one.state == "removed") {
      notes +=
          one.name +
          ": no node has this sink, but its queue goes on filling; `undeclare sink:" + one.name +
          "` deletes it\n";
    } else if (one.state == "standby") {
      notes += one.name + ": no node runs it; give all nodes the same [[sink]]\n";
    } else if (!one.last_error.empty()) {
      notes += one.name + ": last error, " + time_text(one.last_error_ms) +
               " UTC: " + config::escaped(one.last_error) + "\n";
    }
  }
  return table(rows) + notes + below(answer.scope, status, false);
}

/// Merges the nodes' answers into one row per sink. The state comes from the node that runs the
/// sink, and the lag from the node that leads the range with the sink's queue.
void merge_sinks(Sinks& to, Sinks& from, const ListSinks&) {
  join(to.sinks, from.sinks, [](const SinkInfo& one) {
    return std::tuple(one.name, one.tenant, !one.node, one.type.empty());
  });
  for (SinkInfo& one : std::exchange(to.sinks, {})) {
    if (to.sinks.empty() || to.sinks.back().name != one.name ||
        to.sinks.back().tenant != one.tenant)
      to.sinks.push_back(one);
    SinkInfo& row = to.sinks.back();
    row.lag_messages = std::max(row.lag_messages, one.lag_messages);
    row.lag_s = std::max(row.lag_s, one.lag_s);
  }
}

std::string versions_text(const Versions& answer, const ClusterStatus& status) {
  Rows rows = {{"NODE", "VERSION"}};
  for (const VersionInfo& one : answer.nodes)
    rows.push_back({name_of(status, one.node), one.version});
  return table(rows) + below(answer.scope, status, false);
}

}  // namespace

// clang-format off
const std::vector<Descriptor> kNodeQuestions = {
  DescriptorOf<ListActors, Actors>{
    .name = "actors", .help = "the actors of a node: their threads, mailboxes and work",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own, Handler::named},
    .parameters = [](ListActors& q) -> Parameters { return {
      {"node", &q.node, "[node]", "the node to inspect; defaults to this node"}}; },
    .merge = [](Actors& to, Actors& from, const ListActors&) {
      const auto key = [](const ActorInfo& a) { return std::tie(a.node, a.thread, a.kind); };
      join(to.actors, from.actors, key); },
    .view = actors_text},

  DescriptorOf<ListSessions, Actors>{
    .name = "sessions", .help = "the actors of the sessions on a node, one by one",
    .role = config::Role::read, .handler = {Handler::parts, Handler::loops, Handler::named},
    .parameters = [](ListSessions& q) -> Parameters { return {
      {"node", &q.node, "[node]", "the node to inspect; defaults to this node"},
      {"after", &q.after, "--after", "state of the previous page's last actor"},
      limit_parameter(q.limit)}; },
    .merge = [](Actors& to, Actors& from, const ListSessions& q) {
      to.more |= join(to.actors, from.actors, &ActorInfo::state, rows_of(q.limit)); },
    .view = actors_text},

  DescriptorOf<ListStats, Stats>{
    .name = "stats", .help = "clients, messages and memory of each node",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own, Handler::all},
    .parameters = [](ListStats& q) -> Parameters { return {
      {"history", &q.history, {}, "also the last hour in steps of 10 s, oldest first"}}; },
    .merge = [](Stats& to, Stats& from, const ListStats&) {
      join(to.nodes, from.nodes, &NodeStats::node); },
    .view = stats_text},

  DescriptorOf<ListListeners, Listeners>{
    .name = "listeners", .help = "the addresses on which each node listens, and their protocols",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own, Handler::all},
    .merge = [](Listeners& to, Listeners& from, const ListListeners&) {
      join(to.listeners, from.listeners, &ListenerInfo::node); },
    .view = listeners_text},

  DescriptorOf<ListWaits, Waits>{
    .name = "waits", .help = "clients, requests and actors that have waited for over a second",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::loops | Handler::stores | Handler::own, Handler::all},
    .parameters = [](ListWaits& q) -> Parameters { return {limit_parameter(q.limit)}; },
    .merge = [](Waits& to, Waits& from, const ListWaits& q) {
      const auto longest_first = [](const WaitInfo& one) { return ~one.waits_ms; };
      to.more |= join(to.waits, from.waits, longest_first, rows_of(q.limit)); },
    .view = waits_text},

  DescriptorOf<ListBridges, Bridges>{
    .name = "bridges", .help = "the bridges of all nodes to other brokers",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own, Handler::all},
    .merge = [](Bridges& to, Bridges& from, const ListBridges&) {
      const auto key = [](const BridgeInfo& one) { return std::tie(one.name, one.node); };
      join(to.bridges, from.bridges, key); },
    .view = bridges_text},

  DescriptorOf<ListSinks, Sinks>{
    .name = "sinks", .help = "the sinks: their states, lags and last errors",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::own | Handler::inbox, Handler::all},
    .merge = merge_sinks, .view = sinks_text},

  DescriptorOf<TestSink>{
    .name = "sink", .help = "`sink test NAME`: try the target of a sink from this node",
    .role = config::Role::operate,
    .parameters = [](TestSink& q) -> Parameters { return {
      {"action", &q.action, "action", "always test"},
      {"name", &q.name, "name", "name of the sink", kRequired}}; },
    .check = [](TestSink& q) -> Status {
      if (q.action != "test") return Error{"the only action is `sink test NAME`"};
      return {}; }},

  DescriptorOf<ListVersions, Versions>{
    .name = "versions", .help = "the release of Skald that each node runs",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::own, Handler::all, Handler::open_stores},
    .merge = [](Versions& to, Versions& from, const ListVersions&) {
      join(to.nodes, from.nodes, &VersionInfo::node); },
    .view = versions_text},

  DescriptorOf<ListLimits, Limits>{
    .name = "limits", .help = "limits of a tenant, and their use across the cluster",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own},
    .parameters = [](ListLimits& q) -> Parameters { return {
      {"tenant", &q.tenant, "[tenant]",
       "tenant to show; omit it for the limits that are set for any tenant"}}; },
    .view = limits_text},

  DescriptorOf<SetLimit>{
    .name = "limit", .help = "change a limit of a tenant, on all nodes",
    .details = "Without a value, the limit returns to its configured value.",
    .role = config::Role::operate,
    .parameters = [](SetLimit& q) -> Parameters { return {
      tenant_parameter(q.tenant, "tenant"),
      {"name", &q.name, "name", "name of the limit, such as TotalConnections", kRequired},
      {"value", &q.value, {}, "a number, or \"true\" or \"false\""}}; }},

  // This command has no `role`, which keeps it out of the HTTP API. HTTP clients use /readyz and
  // /livez instead.
  DescriptorOf<CheckHealth>{
    .name = "health", .help = "whether the node is ready; if not, the exit code is 1",
    .handler = {.needs = Handler::nothing},
    .parameters = [](CheckHealth& q) -> Parameters { return {
      {"live", &q.live, "--live", "fail only if the node hangs, and needs a restart"}}; }},

  DescriptorOf<ReloadFiles>{
    .name = "reload", .help = "reload the node's configuration, users and certificates",
    .details = "If a file is invalid, the reload fails and nothing changes.",
    .role = config::Role::operate},

  DescriptorOf<SetLogLevel>{
    .name = "log", .help = "set the log level of the node, until its next reload",
    .role = config::Role::operate, .handler = kThisProcess,
    .parameters = [](SetLogLevel& q) -> Parameters { return {
      {"level", &q.level, "level", "error, warning, notice, info or debug", kRequired}}; }},

  // This command must not be reachable from the network. Leaving out `role` keeps it out of the
  // HTTP API.
  DescriptorOf<SetFailPoints>{
    .name = "fail", .help = "test builds only: replace the faults injected into the node",
    .handler = kThisProcess,
    .parameters = [](SetFailPoints& q) -> Parameters { return {
      {"points", &q.points, "[points]", "faults such as sync_ms 200; omit them to clear all"}}; }},

  DescriptorOf<OpenConsole, ConsoleOpen>{
    .name = "open_console", .handler = {.needs = Handler::nothing}},
};
// clang-format on

}  // namespace skald::admin
