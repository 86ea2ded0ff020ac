// The plans of commands about nodes, ranges, balancers and problems.
#include <set>

#include "config/base/hex.h"
#include "config/base/release.h"
#include "config/problems/symptoms.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::admin {
namespace {

constexpr const char* kOneVoter =
    "leaves one copy of the data that votes; if that is lost, so are the latest writes";

std::string truth(bool value) { return value ? "true" : "false"; }

Difference of_own_node(const char* action, const Planning& planning) {
  return {"node", {}, planning.node.options().node.name, action};
}

/// Lets the cluster check the command. Its words for the outcome become a note.
void plan_in_cluster(const Planning& planning,
                     std::function<std::optional<Difference>(const ClusterStatus&)> effect) {
  if (!planning.node.has_cluster()) return planning.done(Error{kNoCluster});
  planning.check_by({Executor::cluster}, [planning, effect](const Done& outcome) {
    planning.with_status([planning, effect, outcome](const ClusterStatus& status) {
      Differences plan{{}, {"afterwards " + outcome.text}};
      if (std::optional<Difference> one = effect(status)) plan.differences = {std::move(*one)};
      planning.done(std::move(plan));
    });
  });
}

/// Only a dry run refuses an unknown range, because the store has more exact words for that.
void plan_for_range(const std::string& store, RangeId id, const Planning& planning,
                    std::function<void(const RangeInfo&, const ClusterStatus&, Difference&)> fill) {
  planning.with_status([store, id, planning, fill](const ClusterStatus& status) {
    const auto found = std::ranges::find_if(
        status.ranges, [&](const RangeInfo& one) { return one.store == store && one.id == id; });
    if (found == status.ranges.end() && planning.is_dry_run())
      return planning.done(Error{"this node knows no such range"});
    Difference effect{"range", {}, store + " " + hex_id(id.value), "change"};
    fill(found == status.ranges.end() ? RangeInfo{} : *found, status, effect);
    planning.has(std::move(effect));
  });
}

Difference of_problems(const SomeProblems& which, const char* action) {
  Difference effect{"problem", which.tenant, which.kind, action};
  if (!which.subject.empty()) effect.keys.push_back("subject = " + config::quoted(which.subject));
  return effect;
}

/// Tells what the raise to level 5 changes for clients, and names the recent ones that it affects.
/// A denial without a topic stands for a login that level 5 refuses.
std::vector<std::string> notes_of_level_5(const Denials& recent) {
  constexpr std::size_t kNamedMax = 20;
  std::vector<std::string> notes = {
      "sessions and shared groups lose their default caps; at its share of the disk, each refuses "
      "publishes instead of dropping them",
      "MQTT 3 sessions that have messages no longer end after 60 days",
      "a line of a bridge's topics without a QoS keeps that of each publish, in place of QoS 0",
      "users without a role keep their permissions; but if there is no role or ACL yet, the first "
      "makes the default role none",
      "with two tenants, /metrics needs a token, unless admin.public_metrics is set",
      "API tokens from other machines need HTTPS, unless admin.trusted_network is set",
      "a client's signed token with an audience is refused, unless auth.token_audience names that",
      "a clean session whose queue overflows with QoS 1 or 2 is disconnected",
      "a denied MQTT 3 publish of QoS 1 or 2 closes its connection, unless "
      "mqtt.acknowledge_denied is set"};
  std::set<std::pair<std::string, std::string>> clients;
  for (const DenialInfo& one : recent.denials) {
    if ((one.action != "publish" && !one.topic.empty()) ||
        one.topic.starts_with(topic::kBridgeStates) ||
        !clients.emplace(one.tenant, one.client_id).second || clients.size() > kNamedMax)
      continue;
    notes.push_back(kMayAffect + ("the client " + problem::shown(one.client_id)) +
                    " of the tenant " + one.tenant +
                    (one.topic.empty()
                         ? ": " + one.rule
                         : ", which may not publish to " + problem::shown(one.topic)));
  }
  if (clients.size() > kNamedMax || recent.more) notes.emplace_back("`skald ctl denials` has more");
  return notes;
}

}  // namespace

void plan(const MuteProblem& command, const Planning& planning) {
  Difference effect = of_problems(command, "mute");
  effect.keys.push_back("duration = " + command.duration);
  planning.has(std::move(effect));
}

void plan(const UnmuteProblem& command, const Planning& planning) {
  planning.has(of_problems(command, "unmute"));
}

void plan(const ReloadFiles&, const Planning& planning) {
  planning.done(Differences{{of_own_node("reload", planning)},
                            {"its files are not read yet; `skald node --check` checks them, and "
                             "`diff FILE` tries their definitions"}});
}

void plan(const SetLogLevel& command, const Planning& planning) {
  Difference effect = of_own_node("change", planning);
  effect.keys = {"log level = " + config::quoted(command.level)};
  planning.has(std::move(effect));
}

void plan(const DrainNode& command, const Planning& planning) {
  plan_in_cluster(planning, [command](const ClusterStatus& status) {
    const auto node = std::ranges::find(status.nodes, command.node, &NodeInfo::id);
    Difference effect{"node", {}, name_of(status, command.node), "change"};
    Values after{{"drains", truth(command.on)}};
    const Values before{{"drains", truth(node != status.nodes.end() && node->drains)}};
    const bool differs = compare(before, after, effect);
    if (command.on) effect.keys.push_back("rate = " + std::to_string(command.rate));
    return differs || command.on ? std::optional(effect) : std::nullopt;
  });
}

void plan(const RemoveNode& command, const Planning& planning) {
  plan_in_cluster(planning, [command](const ClusterStatus& status) {
    const auto stays = [](const NodeInfo& node) { return !node.edge && !node.leaves; };
    const auto node = std::ranges::find(status.nodes, command.node, &NodeInfo::id);
    const bool leaves_two = std::ranges::count_if(status.nodes, stays) == 3 &&
                            node != status.nodes.end() && stays(*node);
    return Difference{"node",   {}, name_of(status, command.node),
                      "remove", {}, leaves_two ? kOneVoter : ""};
  });
}

void plan(const RaiseLevel& command, const Planning& planning) {
  if (command.to == 0) return planning.done(Differences{});
  const auto judged = [planning, to = command.to](const Answer& verdict) {
    if (verdict.is<Refused>()) return planning.done(Error{verdict.get<Refused>().reason});
    if (!verdict.is<LevelMayRise>()) return planning.done(Differences{});
    Difference effect{"cluster", {}, {}, {}, {}, "keeps out older releases for ever"};
    compare(Values{{"level", std::to_string(planning.node.level())}},
            Values{{"level", std::to_string(to)}}, effect);
    if (allows(planning.node.level(), Feature::closes_for_loss) ||
        !allows(to, Feature::closes_for_loss))
      return planning.has(std::move(effect));
    planning.look_up(ListDenials{.limit = kRowsMax}, [planning, effect](const Denials& recent) {
      planning.done(Differences{{effect}, notes_of_level_5(recent)});
    });
  };
  if (!planning.node.has_cluster()) return judged(planning.host.judge_level(command.to));
  planning.calls.command({Executor::cluster}, command, judged);  // it only judges
}

void plan(const Scrub&, const Planning& planning) { planning.has({"cluster", {}, {}, "scrub"}); }

void plan(const ConfirmSalvage&, const Planning& planning) {
  if (!records::is_unconfirmed(*planning.node.records())) return planning.done(Differences{});
  planning.has({"cluster", {}, {}, "change", {"confirmed = true, was false"}});
}

void plan(const TransferLeader& command, const Planning& planning) {
  plan_for_range(
      command.store, command.range, planning,
      [command](const RangeInfo& range, const ClusterStatus& status, Difference& effect) {
        compare(Values{{"leader", name_of(status, range.leader)}},
                Values{{"leader", name_of(status, command.node)}}, effect);
      });
}

void plan(const SplitRange& command, const Planning& planning) {
  plan_for_range(command.store, command.range, planning,
                 [](const auto&, const auto&, Difference& effect) { effect.action = "split"; });
}

void plan(const RecoverRange& command, const Planning& planning) {
  plan_for_range(
      command.store, command.range, planning,
      [command](const RangeInfo& range, const ClusterStatus& status, Difference& effect) {
        const NodeId node = command.node ? command.node : status.self;
        compare(Values{{"voters", names_of(status, range.voters)}},
                Values{{"voters", name_of(status, node)}}, effect);
        effect.action = "recover";
        effect.loss = "loses the changes that only the other voters have";
      });
}

void plan(const SkipEntry& command, const Planning& planning) {
  plan_for_range(command.store, command.range, planning,
                 [command](const auto&, const auto&, Difference& effect) {
                   effect.action = "skip entry " + std::to_string(command.entry) + " of";
                   effect.loss = "loses the change that the entry holds";
                 });
}

void plan(const SwitchBalancer& command, const Planning& planning) {
  plan_in_cluster(planning, [command](const ClusterStatus& status) {
    const bool was_on = std::ranges::count(status.balancers_off, command.balancer) == 0;
    const std::string key = command.here ? "on here" : "on";
    return Difference{"balancer",
                      {},
                      command.balancer,
                      "change",
                      {key + " = " + truth(command.on) + ", was " + truth(was_on)}};
  });
}

void plan(const TuneBalancer& command, const Planning& planning) {
  if (command.setting.empty()) return planning.done(Differences{});
  plan_in_cluster(planning, [command](const ClusterStatus& status) {
    Difference effect{"balancer", {}, command.balancer, "change"};
    for (const SettingInfo& one : status.balancer_settings) {
      if (one.balancer != command.balancer || one.name != command.setting) continue;
      const std::string now =
          command.value.empty() ? std::to_string(one.configured) : command.value;
      effect.keys = {one.name + " = " + now + ", was " + std::to_string(one.value)};
    }
    if (command.setting == "voter_count" && command.value == "1") effect.loss = kOneVoter;
    return effect;
  });
}

}  // namespace skald::admin
