// The questions and commands of operators that the cluster actor answers (Handler::cluster).
//
// Each `cluster` is a cluster::Cluster. This layer does not know the balancers, so these functions
// are templates.
#pragma once

#include <optional>
#include <string>

#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/messages.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin {

inline constexpr const char* kNoCluster = "this node is in no cluster";

/// Says that the stores may now carry out a RaiseLevel. No operator sees it.
struct LevelMayRise {
  std::uint64_t to = 0;
  SKALD_RECORD(to)
};

/// `verdict` is a Result<cluster::LevelVerdict>.
Answer answer_to_level(std::uint64_t wanted, const auto& verdict) {
  if (!verdict) return Refused{verdict.error().message};
  return verdict->raises ? Answer(LevelMayRise{wanted}) : Done{verdict->answer};
}

/// `time_scale` is the setting of `[cluster]`.
ClusterInfo look_at_cluster(auto& cluster, StatusWanted wanted, std::uint64_t time_scale) {
  cluster.follow_removals();
  ClusterInfo info{wanted.round, cluster.self().cluster, {}, cluster.controls().switched_off()};
  for (const auto& one : cluster.controls().numbers()) {
    info.balancer_settings.push_back(
        {one.balancer, one.name, one.value, one.configured, one.is_tuned});
  }
  for (const auto& one : cluster.nodes()) {
    info.nodes.push_back({one.known.node, one.known.name, one.known.endpoint, one.is_connected,
                          one.silent_us / 1000 * time_scale, EpochNumber{}, one.leaves, one.drains,
                          one.zone});
    NodeInfo& added = info.nodes.back();
    added.edge = one.is_edge;
    if (!one.disk) continue;
    added.scrubs = true;
    added.scrubbed_ms = one.scrubbed_ms;
    added.scrub_percent = one.disk->percent;
    added.damage = one.disk->damage;
  }
  for (const auto& [id, state] : cluster.ranges()) {
    RangeInfo& range = info.ranges[id];
    range.stored_bytes = state.weight.size.disk;
    range.operations_per_s = state.weight.operations_per_s;
    range.incoming = state.incoming;
    range.outgoing = state.outgoing;
    range.compared = state.compared;
    range.differs = state.differs;
  }
  return info;
}

Result<std::string> change_cluster(auto& cluster, const Question& command) {
  auto& controls = cluster.controls();
  if (const auto* one = command.get_if<RemoveNode>()) return cluster.remove(one->node);
  if (const auto* one = command.get_if<MayStop>()) return cluster.may_stop(one->node);
  if (const auto* one = command.get_if<DrainNode>())
    return cluster.drain(one->node, one->on ? std::optional(one->rate) : std::nullopt);
  if (const auto* one = command.get_if<TuneBalancer>())
    return controls.tune(one->balancer, one->setting, one->value);
  const auto& one = command.get<SwitchBalancer>();
  if (one.here && !command.consent.dry_run) return controls.switch_here(one.balancer, one.on);
  return controls.switch_balancer(one.balancer, one.on);
}

struct ClusterAnswer {
  /// Send it once `changes` are in effect. If there are none, send it once the node has stored the
  /// news of the cluster's Ready.
  Answer answer;
  records::Changes changes{};
};

/// A dry run changes nothing, and has the same answer.
ClusterAnswer run_in_cluster(auto& cluster, const Question& command) {
  if (const auto* raise = command.get_if<RaiseLevel>())
    return {answer_to_level(raise->to, cluster.check_level(raise->to))};
  cluster.follow_removals();
  const Result<std::string> text = change_cluster(cluster, command);
  ClusterAnswer done{text ? Answer(Done{*text}) : Refused{text.error().message}};
  if (const auto change = cluster.controls().take_change(); change && !command.consent.dry_run) {
    done.changes = {
        {records::key_of(records::Kind::setting, change->name), change->value, change->expected}};
  }
  return done;
}

}  // namespace skald::admin
