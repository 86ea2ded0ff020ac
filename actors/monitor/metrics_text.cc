#include "actors/monitor/metrics_text.h"

#include <algorithm>
#include <cstdio>
#include <limits>

#include "actors/monitor/tenant_metrics.h"
#include "actors/state/node_state.h"
#include "config/base/release.h"
#include "config/sinks.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::actors {

namespace {

StatList node_stats(NodeState& node, const admin::NodeSummary& summary) {
  const tenant::BudgetUse memory = node.budgets.nodes().front().memory;
  std::uint64_t stored = memory.unlisted;
  for (const auto& [tenant, held] : memory.held) stored += held;
  return {
      {"skald_level", "level of the data formats that the cluster uses", node.level},
      {"skald_level_supported", "highest level that the release of this node supports",
       kRelease.level},
      {"skald_connections_limit", "most client connections that the limit of open files allows",
       node.connections_max.load()},
      {"skald_connections_accepted_total", "sockets accepted", summary.connections_total},
      {"skald_connections_refused_total",
       "connections refused at the connection limit, or because they did not come from a trusted "
       "proxy",
       node.connections_refused},
      {"skald_filters", "filters of transient subscribers of this node, plus filters with routes",
       node.receivers.size()},
      {"skald_queue_memory_bytes",
       "approximate memory of stored state: sessions, filters, and messages without their payloads "
       "on disk",
       stored},
      {"skald_queue_memory_limit_bytes",
       "limit of skald_queue_memory_bytes, of which each tenant gets a share", memory.size},
      {"skald_disk_ballast_bytes",
       "size of the ballast file, with which the node works when its disk has no space left",
       node.disk_room().ballast},
      {"skald_disk_compaction_backlog_bytes",
       "bytes that due compactions must rewrite; writes wait if the disk has little room for them",
       node.disk_room().backlog},
      {"skald_scrub_last_success_timestamp_seconds",
       "when the last scrub began that found all files of this node sound; 0: none yet",
       Clock::wall_time().of(node.disk.get().verified_ms) / 1000},
      {"skald_disk_full", "1 while too little disk space is left to store more",
       node.state().disk_full},
      {"skald_limits_room",
       "1 while the cluster stores only what this node has room for; 0 while it is drained or its "
       "disk refuses writes",
       node.state().limits_room()},
      {"skald_reload_failed",
       "1 if the last reload failed and the previous configuration is still in use",
       !node.reloads.outcome().error.empty()},
      {"skald_nodes_with_other_files",
       "connected nodes whose settings or users differ from those of this node",
       node.problems->nodes_with_other_settings()},
      {"skald_log_lines_dropped_total", "log lines dropped because the queue was full",
       lines_dropped()},
  };
}

StatList operator_stats(NodeState& node) {
  const auto newest = node.backups.newest();
  const admin::BackupInfo backups = newest ? *newest : admin::BackupInfo{};
  return {
      {"skald_watch_left_out", "problems that other nodes have left out of their reports",
       node.problems->left_out()},
      {"skald_watch_messages_dropped_total",
       "messages about problems that were dropped while the node could not publish",
       node.problems->messages_dropped()},
      {"skald_journal_waiting", "entries that this node has yet to write to the journal",
       node.journal->waiting()},
      {"skald_journal_dropped_total", "entries that were dropped because too many waited",
       node.journal->dropped()},
      {"skald_ctl_questions_total", "requests from `skald ctl` and `skald console`",
       node.ctl.questions},
      {"skald_ctl_displaced_total",
       "connections to the socket of `skald ctl` closed to make room for newer ones, or because "
       "they took too long",
       node.ctl.displaced},
      {"skald_backup_interval_seconds", "time between scheduled backups; 0 without a schedule",
       backups.interval_s},
      {"skald_backup_last_success_timestamp_seconds",
       "start of the newest verified scheduled backup, since 1970; 0 if there is none",
       backups.last_ms / 1000},
      {"skald_backup_bytes", "size of that backup", backups.bytes},
      {"skald_backup_failures_total", "tries of scheduled backups that have failed",
       backups.failures},
  };
}

StatList login_stats(const AuthCounters& logins) {
  return {
      {"skald_login_failures_total",
       "logins refused for a wrong name, password or token, for a user that is disabled or banned, "
       "or for lack of permission",
       logins.failures},
      {"skald_logins_limited_total", "logins refused without a check, after too many failures",
       logins.limited},
      {"skald_logins_refused_busy_total",
       "logins refused because the login queue was full or they waited too long",
       logins.refused_busy},
      {"skald_logins_remembered_total", "logins recognised without verifying the password again",
       logins.remembered},
      {"skald_logins_waiting",
       "logins that wait for a password check, the HTTP service or the database", logins.waiting},
      {"skald_logins_running", "passwords that are being verified", logins.running},
      {"skald_sql_lookups_total", "times that the database was asked about a client",
       logins.lookups},
      {"skald_sql_lookup_failures_total",
       "lookups that the database did not answer, or with an error", logins.lookup_failures},
      {"skald_sql_refreshes_delayed_total",
       "times that a connected client waited over `connect_timeout_ms` for its rows to be read "
       "again",
       logins.delayed_refreshes},
      {"skald_logins_by_token_total", "logins with a JSON Web Token", logins.tokens},
      {"skald_tokens_waiting_bytes", "JSON Web Tokens that wait to be checked", logins.token_bytes},
      {"skald_token_key_fetches_total", "requests for the keys at auth.token_jwks_url",
       logins.key_fetches},
      {"skald_token_key_fetch_failures_total",
       "failed requests to auth.token_jwks_url; the known keys stay in use",
       logins.key_fetch_failures},
      {"skald_auth_http_requests_total", "requests to the HTTP services of [auth]",
       logins.http.requests},
      {"skald_auth_http_failures_total",
       "requests to the HTTP services of [auth] that failed, timed out or got an invalid answer",
       logins.http.failures},
      {"skald_auth_http_remembered_total",
       "checks answered from the cache, without asking the HTTP service", logins.http.remembered},
      {"skald_auth_http_refused_total",
       "requests to the HTTP services not sent because their queue was full or they waited too "
       "long",
       logins.http.refused},
      {"skald_auth_http_waiting", "requests to the HTTP services that wait to be sent",
       logins.http.waiting},
      {"skald_auth_http_running", "requests to the HTTP services in flight", logins.http.running},
  };
}

StatList log_stats(const LogStats& log) {
  return {
      {"skald_log_write_failures_total", "writes to the log that failed", log.failures},
      {"skald_log_entries_total", "entries written to the log", log.entries},
      {"skald_log_written_bytes_total", "bytes written to the log", log.bytes},
      {"skald_log_waiting", "submissions to the log that are not synced yet", log.waiting},
      {"skald_log_garbage_entries", "log entries that are no longer needed and not deleted yet",
       log.garbage},
      {"skald_log_memory_bytes",
       "memory of the log's memtable; without a data directory, of the whole log",
       log.memory_bytes},
      {"skald_log_disk_bytes", "approximate size of the log's tables on disk", log.disk_bytes},
  };
}

StatList peer_stats(const PeerStats& peer) {
  return {
      {"skald_peer_connected", "1 while this node is connected to the other node", peer.connected},
      {"skald_peer_by_relay",
       "1 while the link to the other node is broken, and its messages go by way of a third node",
       peer.by_relay},
      {"skald_peer_connects_total", "connections made to the other node", peer.connects},
      {"skald_peer_round_trip_seconds", "duration of a ping; the least of the last three",
       peer.round_trip_us, 1'000'000},
      {"skald_peer_delay_seconds",
       "how long log entries and messages have lately been under way to the other node and back",
       peer.delay_us, 1'000'000},
  };
}

StatList channel_stats(const ChannelStats& channel) {
  return {
      {"skald_peer_sent_frames_total", "messages sent to the other node", channel.frames_sent},
      {"skald_peer_sent_rpc_messages_total",
       "calls that carry messages to the other node, and the returns and finishes of such calls",
       channel.messages_sent},
      {"skald_peer_sent_bytes_total", "bytes sent to the other node", channel.bytes_sent},
      {"skald_peer_received_frames_total", "messages received from the other node",
       channel.frames_received},
      {"skald_peer_received_bytes_total", "bytes received from the other node",
       channel.bytes_received},
      {"skald_peer_refused_total",
       "messages refused because too many bytes waited for the other node", channel.refused},
      {"skald_peer_waiting_bytes", "bytes that the other node has not acknowledged yet",
       channel.waiting_bytes},
  };
}

StatList sink_stats(const admin::SinkInfo& sink) {
  return {
      {"skald_sink_up", "1 while the sink runs on this node, and its last try has not failed",
       sink.state == "running"},
      {"skald_sink_delivered_total", "messages that the target has confirmed", sink.delivered},
      {"skald_sink_dead_letters_total",
       "messages that were rejected, skipped, or failed in `select`", sink.dead_letters},
      {"skald_sink_failures_total", "failed delivery attempts, which are retried", sink.failures},
      {"skald_sink_without_rows_total", "messages of which the settings have left no row",
       sink.without_rows},
      {"skald_sink_resent_total", "confirmed messages that were sent again, for `resend_s`",
       sink.resent},
      {"skald_sink_without_birth_total", "Sparkplug messages whose names or types were unknown",
       sink.without_birth},
      {"skald_sink_bad_metrics_total",
       "Sparkplug metrics that were left out: of bad quality, or historical without a time",
       sink.bad_metrics},
      {"skald_sink_birth_bytes", "memory of the Sparkplug births that the sink knows",
       sink.birth_bytes},
  };
}

StatList direction_stats(const BridgeStats& bridge, bool is_out) {
  return {
      {"skald_bridge_messages_total", "messages that the bridge has passed on",
       is_out ? bridge.sent : bridge.received},
      {"skald_bridge_dropped_total",
       "messages of QoS 0 that the bridge could not pass on, or dropped for a slow receiver",
       is_out ? bridge.sent_dropped : bridge.received_dropped},
      {"skald_bridge_set_aside_total",
       "messages that the receiving broker refused by closing the connection",
       is_out ? bridge.sent_set_aside : bridge.received_set_aside},
      {"skald_bridge_stuck", "1 while the oldest message has made no progress for 30 s",
       is_out ? bridge.sent_stuck : bridge.received_stuck},
  };
}

void add_peers(NodeState& node, Families& out) {
  constexpr const char* kChannelNames[kChannels] = {"control", "bulk"};
  out.declare(peer_stats({}));
  out.declare(channel_stats({}));
  if (!node.state().has_loops() || node.network == nullptr) return;
  for (const PeerStats& peer : node.network->stats()) {
    out.add({{"peer", peer.name}}, peer_stats(peer));
    for (std::size_t i = 0; i < kChannels; ++i)
      out.add({{"peer", peer.name}, {"channel", kChannelNames[i]}},
              channel_stats(peer.channels[i]));
  }
}

void add_voters(NodeState& node, Families& out) {
  const auto voters = node.voters.newest();
  std::uint64_t missing = 0;
  out.begin("skald_range_voters", "voting replicas of each range that this node leads", false);
  if (voters) {
    for (const cluster::RangeVoters& one : *voters) {
      char range[20];
      std::snprintf(range, sizeof range, "%016llx",
                    static_cast<unsigned long long>(one.range.value));
      out.value({{"store", one.store}, {"range", range}}, one.voters);
      missing += one.alive < one.wanted ? 1 : 0;
    }
  }
  out.begin("skald_ranges_short_of_voters",
            "ranges led by this node with too few live voters; losing a disk could lose their data",
            false);
  out.value({}, missing);
  out.begin("skald_nodes_may_fail",
            "how many more nodes may fail before a range loses its quorum; negative if a range has "
            "lost it",
            false);
  if (voters) out.number({}, static_cast<double>(node.margin));
}

void add_sinks(NodeState& node, const admin::QueuesReport& queues, Families& out) {
  for (const admin::SinkInfo& sink : node.sinks.all()) {
    out.add({{"sink", sink.name}}, sink_stats(sink));
    out.add({{"sink", sink.name}, {"message", sink.blocked_id}},
            {{"skald_sink_blocked", "1 while the message with this id blocks the sink",
              !sink.blocked_id.empty()}});
  }
  for (const admin::QueueInfo& queue : queues.listed) {
    if (!queue.name.starts_with(config::kSinkQueue)) continue;
    out.add({{"tenant", queue.tenant}, {"sink", queue.name.substr(config::kSinkQueue.size())}},
            {{"skald_sink_lag_messages", "messages in the sink's queue, on the node that leads it",
              queue.waiting + queue.claimed},
             {"skald_sink_lag_seconds", "age of the oldest message in the sink's queue",
              queue.oldest_age_s}});
  }
}

void add_bridges(NodeState& node, Families& out) {
  for (const auto& [name, bridge] : node.bridges.all()) {
    out.add({{"bridge", name}},
            {{"skald_bridge_up", "1 while the bridge is connected to the other broker", bridge.up},
             {"skald_bridge_connects_total", "times that the bridge came up", bridge.connects}});
    out.add({{"bridge", name}, {"direction", "out"}}, direction_stats(bridge, true));
    out.add({{"bridge", name}, {"direction", "in"}}, direction_stats(bridge, false));
  }
}

/// Adds metrics for each tenant-wide limit that is set, such as its value and its current use.
void add_limited(NodeState& node, const admin::NodeSummary& summary, Families& out) {
  using Total = config::TenantKey;
  for (const tenant::Usage::Limited& one : node.usage.limited(kMetricTenants)) {
    const auto found = summary.tenants.find(one.tenant);
    const auto retained =
        found == summary.tenants.end() ? retain::StateMachine::Usage{} : found->second.retained;
    std::uint64_t used = one.used;
    if (one.total == Total::total_retain_topics) used = retained.messages;
    if (one.total == Total::total_retain_message_space_bytes) used = retained.bytes;
    const std::string resource(config::tenant_rows()[static_cast<std::size_t>(one.total)].name);
    out.add(
        {{"tenant", one.tenant}, {"resource", resource}},
        {{"skald_tenant_limit", "configured limits on the totals of tenants", one.limit},
         {"skald_tenant_used", "current use of a tenant's limit; 0 for limits per second", used},
         {"skald_tenant_used_in_cluster",
          "estimated use of a tenant's limit across the cluster; for limits per second, the demand "
          "in the last second",
          std::max(one.used_by_all, used)},
         {"skald_tenant_refused_total", "requests refused because a tenant's limit was reached",
          one.refused}});
  }
}

void add_budgets(const std::vector<tenant::BudgetOutlook>& budgets, Families& out) {
  constexpr std::size_t kLargestTenants = 20;
  out.begin("skald_budget_full_in_seconds",
            "time until the first tenant has used up its share, at the present rate; +Inf if that "
            "is not in sight",
            false);
  for (const auto& one : budgets) {
    out.number({{"budget", one.name}}, one.full_in_s ? static_cast<double>(*one.full_in_s)
                                                     : std::numeric_limits<double>::infinity());
  }
  for (const auto& budget : budgets) {
    out.add(
        {{"budget", budget.name}},
        {{"skald_budget_size", "size of a budget, in bytes, connections or requests", budget.size},
         {"skald_budget_free", "free part of a budget", budget.free}});
    for (std::size_t i = 0; i < std::min(budget.tenants.size(), kLargestTenants); ++i) {
      const auto& one = budget.tenants[i];
      out.add({{"budget", budget.name}, {"tenant", one.tenant}},
              {{"skald_budget_held",
                "part of a budget that a tenant holds; for the 20 largest tenants", one.held},
               {"skald_budget_share", "amount at which a tenant stops, if no other tenant grows",
                one.share},
               {"skald_budget_full", "1 while a tenant has used up its share of a budget",
                one.full_in_s == 0U}});
    }
  }
}

void add_expiries(const std::vector<node::Expiry>& expiries, Families& out) {
  const auto add_earliest = [&](auto time_of) {
    std::map<std::string, std::int64_t> earliest;
    for (const node::Expiry& one : expiries) {
      std::int64_t& time = earliest.try_emplace(one.file, time_of(one)).first->second;
      time = std::min(time, time_of(one));
    }
    for (const auto& [file, time] : earliest)
      out.number({{"file", file}}, static_cast<double>(time));
  };
  out.begin("skald_certificate_expires_seconds",
            "earliest expiry of a file's certificates or revocation lists, in seconds since 1970",
            false);
  add_earliest([](const node::Expiry& one) { return one.at_s; });
  out.begin("skald_certificate_warns_seconds",
            "when the node begins to warn of a file's expiry, in seconds since 1970", false);
  add_earliest([](const node::Expiry& one) { return one.warns_s(); });
}

void add_problems(const problem::Watch& watch, Families& out) {
  std::map<problem::Kind, std::uint64_t> counts;
  for (const problem::Problem& one : watch.problems())
    counts[one.key.kind] += one.muted_until_ms == 0 ? 1 : 0;
  out.begin("skald_problem", "problems of this kind in the whole cluster, without muted ones",
            false);
  for (const problem::KindInfo& one : problem::kinds())
    out.value({{"kind", std::string(one.name)}, {"severity", name_of(one.severity)}},
              counts[one.kind]);
  out.add({}, {{"skald_device_certificates_bytes",
                "memory for the dates of the certificates with which devices have logged in",
                watch.devices().bytes()},
               {"skald_device_certificates_forgotten_total",
                "certificates of devices whose end is not watched, for lack of memory",
                watch.devices().forgotten()}});
}

}  // namespace

std::string metrics_text(NodeState& node, const admin::NodeSummary& summary,
                         const std::vector<admin::StoreReport>& stores, const EventCounts& events,
                         const StatList& own) {
  Families out;
  out.add({{"version", kRelease.version}, {"node", node.options.node.name}},
          {{"skald_build_info", "version and name of the node, as labels", 1}});
  out.add({}, own);
  out.add({}, node_stats(node, summary));
  for (std::size_t loop = 0; loop < summary.connections_by_loop.size(); ++loop) {
    out.add({{"loop", std::to_string(loop)}},
            {{"skald_connections", "open client connections", summary.connections_by_loop[loop]}});
  }
  add_expiries(node.expiries.all(), out);
  out.add({}, login_stats(node.auth_counters));
  add_bridges(node, out);
  add_round_metrics(summary, stores, events, out);
  out.latency("skald_log_sync_seconds", "duration of synced writes to the log", node.log_stats);
  out.add({}, log_stats(node.log_stats));
  add_peers(node, out);
  add_voters(node, out);
  add_problems(*node.problems, out);
  out.add({}, operator_stats(node));
  const records::TableRef table = node.records.newest();
  for (std::size_t kind = 1; table && kind < records::kKinds.size(); ++kind) {
    out.add({{"kind", records::kKinds[kind].name}},
            {{"skald_records", "users, bans and other records that operators have stored",
              table->count(static_cast<records::Kind>(kind))}});
  }
  add_tenant_metrics(summary, out);
  add_sinks(node, summary.queues, out);
  add_limited(node, summary, out);
  if (const auto budgets = node.outlook.newest()) add_budgets(*budgets, out);
  return out.text();
}

}  // namespace skald::actors
