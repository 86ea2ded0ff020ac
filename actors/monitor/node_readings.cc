#include "actors/monitor/node_readings.h"

#include "mqtt/auth/explain.h"
#include "mqtt/records/state.h"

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
          health.loss};
}

std::string trouble_of(const admin::SinkInfo& sink) {
  if (sink.state != "failing") return {};
  if (sink.blocked_id.empty()) return sink.last_error;
  return "the message " + sink.blocked_id + " on " + problem::shown(sink.blocked_topic) +
         " blocks it: " + sink.last_error;
}

}  // namespace

problem::Readings NodeReadings::take() {
  ReloadStatus::Outcome reload = node_.reloads.outcome();
  problem::Readings now{.now = {Clock::monotonic_us() / 1000, Clock::wall_ms()},
                        .node_ms = node_.clock.now_ms(),
                        .state = node_.state(),
                        .waits_for = node_.waits_for.get(),
                        .refusal = node_.state().has_loops() && node_.network != nullptr
                                       ? node_.network->refusal()
                                       : "",
                        .disk = disk_of(node_),
                        .budgets = node_.outlook.newest(),
                        .records = node_.records.newest(),
                        .settings = std::move(reload.digests),
                        .reload_error = std::move(reload.error),
                        .needs_restart = std::move(reload.needs_restart),
                        .expiries = node_.expiries.all()};
  now.has_lease = now.state.has_loops() && node_.has_lease();
  if (now.state.has_loops()) now.role_warnings = role_warnings(now.records);
  if (const auto outcome = node_.file_outcome.newest()) {
    for (const auto& one : outcome->conflicts) now.conflicts[one.title] = one.detail;
  }
  if (const auto runners = node_.runners.newest(); now.has_lease) {
    for (const auto& [id, why] : setup::lacking_in(*node_.tenant_rules.newest()->options)) {
      if (!runners || !runners->first_able(id)) now.unrunnable[id.title()] = why;
    }
  }
  if (const auto backups = node_.backups.newest()) {
    now.backup_error = backups->error;
    now.backup_due_ms = backups->next_ms;
  }
  for (const admin::SinkInfo& sink : node_.sinks.all())
    now.sinks.push_back(
        {sink.name, trouble_of(sink), sink.without_birth, sink.without_birth_topic});
  for (const auto& [name, bridge] : node_.bridges.all()) {
    now.bridges.push_back({name, bridge.troubles.empty() ? "" : bridge.troubles.front(),
                           bridge.sent_dropped + bridge.received_dropped});
  }
  return now;
}

const std::vector<std::string>& NodeReadings::role_warnings(const records::TableRef& records) {
  const auto files = node_.tenant_rules.newest();
  const std::uint64_t revision = records::revision_of(*records);
  if (files != files_ || revision != revision_)
    role_warnings_ = auth::role_warnings(*files->users->with(records));
  files_ = files;
  revision_ = revision;
  return role_warnings_;
}

}  // namespace skald::actors
