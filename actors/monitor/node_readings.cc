#include "actors/monitor/node_readings.h"

namespace skald::actors {

namespace {

problem::Readings::Disk disk_of(const NodeState& node) {
  const LogStats& log = node.log_stats;
  const host::DiskHealth health = node.disk.get();
  return {node.options.node.data_dir,
          log.busy_us() / 1000,
          std::accumulate(log.syncs.begin(), log.syncs.end(), std::uint64_t{0}),
          log.sync_us / 1000,
          health.damage,
          health.loss,
          health.rollback,
          health.set_aside_bytes};
}

std::string trouble_of(const admin::SinkInfo& sink) {
  if (sink.state != "failing") return {};
  if (sink.blocked_id.empty()) return sink.last_error;
  return "the message " + sink.blocked_id + " on " + problem::shown(sink.blocked_topic) +
         " blocks it: " + sink.last_error;
}

}  // namespace

void add_readings(const NodeState& node, problem::Readings& now) {
  ReloadStatus::Outcome reload = node.reloads.outcome();
  if (now.state.has_loops() && node.network != nullptr) now.refusal = node.network->refusal();
  if (node.network != nullptr) now.early_nodes = node.network->early_nodes();
  now.disk = disk_of(node);
  now.settings = std::move(reload.digests);
  now.reload_error = std::move(reload.error);
  now.needs_restart = std::move(reload.needs_restart);
  now.expiries = node.expiries.all();
  const auto keys = node.issuer_keys.newest();
  now.keys.push_back(
      {"auth.token_jwks_url", node.auth_counters.keys_failing_ms, keys && !keys->empty()});
  if (const auto why = node.auth_counters.database_trouble.newest()) now.database_trouble = *why;
  if (const auto runners = node.runners.newest(); now.has_lease) {
    for (const auto& [id, why] : setup::lacking_in(*node.tenant_rules.newest()->options)) {
      if (!runners || !runners->first_able(id)) now.unrunnable[id.title()] = why;
    }
  }
  if (const auto backups = node.backups.newest()) {
    now.backup_error = backups->error;
    now.backup_of_other_data = backups->other_data;
    now.backup_due_ms = backups->next_ms;
  }
  for (const admin::SinkInfo& sink : node.sinks.all())
    now.sinks.push_back(
        {sink.name, trouble_of(sink), sink.without_birth, sink.without_birth_topic});
  for (const auto& [name, bridge] : node.bridges.all()) {
    now.bridges.push_back({name,
                           bridge.troubles.empty() ? "" : bridge.troubles.front(),
                           bridge.sent_dropped + bridge.received_dropped,
                           {},
                           bridge.dead_letters});
  }
}

}  // namespace skald::actors
