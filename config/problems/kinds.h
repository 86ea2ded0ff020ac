// The kinds of problems (docs/internals/problems.md). The table in kinds.cc has one row for each,
// from which the list, the log, the metric and docs/reference/problems.md follow.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace skald::problem {

/// Causes come before their effects, because lists keep this order. Only names leave the process.
enum class Kind : std::uint8_t {
  // nodes and their disks
  disk_damaged,
  directory_ahead,
  directory_outdated,
  rebuild_waits,
  data_set_aside,
  data_lost,
  data_missing,
  salvage_unconfirmed,
  clock_wrong,
  node_silent,
  node_stopped,
  node_not_serving,
  node_catching_up,
  node_drained,
  thread_hangs,
  disk_hangs,
  disk_fails,
  disk_full,
  disk_slow,
  // the cluster
  clone_refused,
  clock_in_doubt,
  link_broken,
  link_crowded,
  node_far,
  no_leader,
  replica_halted,
  replicas_differ,
  redundancy_low,
  leader_changes,
  move_waits,
  zone_majority,
  zone_unknown,
  balancer_off,
  // room
  tenant_full,
  room_low,
  budget_fills_up,
  // files and backups
  certificate_expired,
  certificate_expires,
  reload_failed,
  restart_needed,
  settings_differ,
  file_conflicts,
  cannot_run,
  role_mistake,
  backup_failed,
  // clients
  database_fails,
  clients_locked_out,
  owner_changed,
  logins_refused,
  handshakes_fail,
  clients_closed,
  fleet_vanished,
  clients_time_out,
  client_id_shared,
  client_stalled,
  receiver_slow,
  publishes_denied,
  access_denied,
  // messages
  messages_lost,
  filter_misses,
  limit_reached,
  publishes_time_out,
  messages_dropped,
  messages_skipped,
  retained_overtaken,
  subscribers_gone,
  backlog_grows,
  cut_off,
  queue_fills,
  queue_stands,
  dead_letters,
  stream_flooded,
  stream_too_large,
  // sinks and bridges
  sink_failing,
  sink_lags,
  birth_missing,
  bridge_failing,
  count_,
};

/// An error means that Skald does not serve somebody, or loses something, now.
enum class Severity : std::uint8_t { error, warning };

constexpr const char* name_of(Severity severity) {
  return severity == Severity::error ? "error" : "warning";
}

/// When the symptoms of a kind become a problem.
struct Threshold {
  std::uint32_t lasts_s = 0;  ///< for a state, which a core reports each second while it holds
  std::uint32_t events = 0;   ///< for events, which a core counts; 0 for a state
  /// If set, a subject alone is no problem: this many must share a Subject::cause.
  std::uint32_t subjects = 0;
  std::uint32_t repeats = 1;  ///< such a subject counts once it has had events in this many seconds
};

struct KindInfo {
  Kind kind;
  std::string_view name;
  Severity severity;
  Threshold threshold;
  const char* subject;  ///< says what its subjects are
  const char* effect;   ///< one sentence of what users notice
  const char* check;    ///< how to confirm it
  const char* advice;   ///< one sentence of what to do

  bool counts_events() const { return threshold.events > 0; }
};

std::span<const KindInfo> kinds();
const KindInfo& info_of(Kind kind);
/// Null if this release has no such kind.
const KindInfo* find_kind(std::string_view name);

}  // namespace skald::problem
