#include "mqtt/operations/problems/node_symptoms.h"

#include <algorithm>

#include "config/base/units.h"
#include "mqtt/node/start_clock.h"
#include "mqtt/operations/problems/ends.h"

namespace skald::problem {
namespace {

constexpr std::uint64_t kSlowSyncMs = 250;
/// A single session or queue stops at 80 % of its tenant's share, so the warning must come before.
constexpr std::uint64_t kLowPercent = 70;
constexpr std::uint64_t kSoonS = 6 * 3600;
constexpr std::uint64_t kOverdueMs = 3'600'000;

void add_service(const std::string& name, const Readings& now, Symptoms& to) {
  const node::State& state = now.state;
  for (const auto& [thread, silent_ms] : now.unanswered) {
    if (silent_ms >= kHangsMs) to.add(Kind::thread_hangs, {}, name, thread + " does not answer");
  }
  if (state.clock_in_doubt && now.now.wall_ms < node::kClockIsSetMs) {
    to.add(Kind::clock_in_doubt, {}, name, "its clock has not been set");
  } else if (state.has_uncounted_gap && !state.has_epoch()) {
    to.add(Kind::clock_in_doubt, {}, name,
           "its clock shows more than 30 days since its last run, and no other node confirms that");
  } else if (state.has_uncounted_gap) {
    to.add(Kind::clock_in_doubt, {}, name,
           "at a recent start, its clock showed more than 30 days since the run before; expiry "
           "does not count them");
  }
  if (state.is_leaving) return;
  if (state.is_drained() && !state.has_bad_disk)
    to.add(Kind::node_drained, {}, name, "it sends its clients to other nodes");
  if (!state.has_loops()) {
    to.add(Kind::node_not_serving, {}, name,
           now.waits_for.empty() ? "it is starting" : now.waits_for);
  } else if (!now.has_lease) {
    to.add(Kind::node_not_serving, {}, name,
           "its copies of subscriptions and retained messages are not current" +
               (now.refusal.empty() ? "" : ": " + now.refusal));
  } else if (state.readiness == node::Readiness::lacks_seats) {
    to.add(Kind::node_catching_up, {}, name, now.waits_for);
  }
}

void add_disk(const std::string& name, const Readings::Disk& before, const Readings& now,
              Symptoms& to) {
  const Readings::Disk& disk = now.disk;
  const std::string which = "the disk of " + disk.path;
  const bool refuses = now.state.disk_full && now.state.cannot_commit;
  if (disk.writing_ms >= kHangsMs && !refuses) {
    to.add(Kind::disk_hangs, {}, name,
           which + " has not finished a write for " + duration_text(disk.writing_ms / 1000));
  }
  if (const Standing standing = disk.rollback.standing; standing != Standing::current) {
    to.add(standing == Standing::ahead ? Kind::directory_ahead : Kind::directory_outdated, {}, name,
           disk.path + " " + disk.rollback.describe());
  }
  if (disk.set_aside_bytes) {
    to.add(Kind::data_set_aside, {}, name,
           disk.path + "/outdated holds " + size_text(*disk.set_aside_bytes));
  }
  if (!disk.loss.empty()) to.add(Kind::data_lost, {}, name, disk.loss);
  if (now.records && records::is_unconfirmed(*now.records))
    to.add(Kind::salvage_unconfirmed, {}, "cluster", "it was restored from a salvaged directory");
  if (!disk.damage.empty()) {
    to.add(Kind::disk_damaged, {}, name, disk.damage);
  } else if (refuses) {
    to.add(Kind::disk_fails, {}, name, which + " refuses writes");
  } else if (now.state.disk_full && now.state.limits_room()) {
    to.add(Kind::disk_full, {}, name, which + " has less free space than node.disk_reserve_bytes");
  }
  const std::uint64_t syncs = disk.syncs - before.syncs, took_ms = disk.sync_ms - before.sync_ms;
  if (syncs == 0 || took_ms < syncs * kSlowSyncMs || took_ms >= kHangsMs) return;
  to.add(Kind::disk_slow, {}, name,
         which + " needs " + std::to_string(took_ms / syncs) + " ms for a sync", syncs);
}

void add_budget(const std::string& name, const tenant::BudgetOutlook& budget, Symptoms& to) {
  const auto amount = [&budget](std::uint64_t one) {
    return budget.is_bytes ? size_text(one) : std::to_string(one);
  };
  const std::string own = budget.name + " of " + name;
  const auto left = [&] {
    return amount(budget.free) + " of " + amount(budget.size) + " are free";
  };
  if (budget.free < budget.size / 10) to.add(Kind::room_low, {}, own, left);
  const bool is_stored =
      budget.name == tenant::kDiskBudget || budget.name == tenant::kStoredMemoryBudget;
  if (const std::uint64_t full_in_s = budget.full_in_s.value_or(0);
      is_stored && full_in_s > 0 && full_in_s < kSoonS)
    to.add(Kind::budget_fills_up, {}, own,
           left() + ", which lasts for " + duration_text(full_in_s));
  for (const tenant::TenantOutlook& one : budget.tenants) {
    const bool is_full = one.full_in_s == 0U;
    if (!is_full && 100 * one.held / kLowPercent <= one.share) continue;
    to.add(is_full ? Kind::tenant_full : Kind::room_low, one.tenant, budget.name, [&] {
      return "the tenant " + one.tenant + " holds " + amount(one.held) + ", and its share is " +
             amount(one.share);
    });
  }
}

void add_files(const std::string& name, const Readings& now, Symptoms& to) {
  add_ends(now, to);
  if (!now.reload_error.empty())
    to.add(Kind::reload_failed, {}, name, now.reload_error.substr(0, now.reload_error.find('\n')));
  std::string keys;
  for (const std::string& key : now.needs_restart) keys += (keys.empty() ? "" : ", ") + key;
  if (!keys.empty()) to.add(Kind::restart_needed, {}, name, keys);
  for (const auto& [title, why] : now.conflicts)
    to.add(Kind::file_conflicts, {}, title, "on " + name + ", " + why);
  for (const auto& [title, why] : now.unrunnable) to.add(Kind::cannot_run, {}, title, why);
  for (const std::string& warning : now.role_warnings) {
    const std::size_t end = warning.find("; ");
    to.add(Kind::role_mistake, {}, warning.substr(0, end), warning.substr(end + 2));
  }
  if (!now.backup_of_other_data.empty()) {
    to.add(Kind::data_missing, {}, name,
           now.disk.path + " lacks the data of " + now.backup_of_other_data);
  }
  if (!now.database_trouble.empty()) to.add(Kind::database_fails, {}, name, now.database_trouble);
  if (!now.backup_error.empty()) {
    to.add(Kind::backup_failed, {}, name, now.backup_error);
  } else if (now.backup_due_ms != 0 && now.now.wall_ms > now.backup_due_ms + kOverdueMs) {
    to.add(Kind::backup_failed, {}, name, "the backup is more than an hour overdue");
  }
}

/// The counter starts again when the bridge or sink does.
std::uint64_t newly_dropped(
    const std::vector<Readings::Integration>& before, const Readings::Integration& now,
    std::uint64_t Readings::Integration::* counter = &Readings::Integration::dropped) {
  const auto old = std::ranges::find(before, now.name, &Readings::Integration::name);
  return now.*counter - (old == before.end() || *old.*counter > now.*counter ? 0 : *old.*counter);
}

void add_integrations(const Readings& before, const Readings& now, Symptoms& to) {
  for (const Readings::Integration& sink : now.sinks) {
    if (!sink.trouble.empty()) to.add(Kind::sink_failing, {}, sink.name, sink.trouble);
    if (const std::uint64_t count = newly_dropped(before.sinks, sink)) {
      to.add(Kind::birth_missing, {}, sink.name,
             "no birth explains the metrics on " + problem::shown(sink.dropped_topic), count);
    }
  }
  for (const Readings::Integration& bridge : now.bridges) {
    if (!bridge.trouble.empty()) to.add(Kind::bridge_failing, {}, bridge.name, bridge.trouble);
    if (const std::uint64_t count = newly_dropped(before.bridges, bridge)) {
      to.add(Kind::messages_skipped, {}, "bridge " + bridge.name,
             "it drops messages of QoS 0 that it cannot pass on, or for a slow link", count);
    }
    if (const auto count = newly_dropped(before.bridges, bridge, &Readings::Integration::dead)) {
      to.add(Kind::dead_letters, {}, "dead:bridge:" + bridge.name,
             "the bridge has messages that are refused, too large, or not in its `topics`", count);
    }
  }
}

}  // namespace

void add_node_symptoms(const std::string& name, const Readings& before, const Readings& now,
                       Symptoms& to) {
  for (const std::string& early : now.early_nodes) {
    to.add(
        Kind::clock_wrong, {}, early,
        "its clock precedes the certificates of the cluster, so it cannot connect to other nodes");
  }
  add_service(name, now, to);
  add_disk(name, before.disk, now, to);
  // On a full disk each tenant is full, which would only bury the cause.
  if (now.budgets && now.state.limits_room() && !now.state.disk_full) {
    for (const tenant::BudgetOutlook& budget : *now.budgets) add_budget(name, budget, to);
  }
  add_files(name, now, to);
  add_integrations(before, now, to);
}

bool is_sound(const Readings& now) {
  return now.state.phase == node::Phase::serving && now.has_lease && !now.state.cannot_commit &&
         now.disk.writing_ms < kHangsMs &&
         std::ranges::none_of(
             now.unanswered, [](const auto& one) { return one.second >= kHangsMs; });
}

}  // namespace skald::problem
