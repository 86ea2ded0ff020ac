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

Difference of_own_node(const char* action, const Context& context) {
  return {"node", {}, context.node.options().node.name, action};
}

/// Lets the cluster check the command. Its words for the outcome become a note.
Plan plan_in_cluster(const Context& context,
                     std::function<std::optional<Difference>(const ClusterStatus&)> effect) {
  if (!context.node.has_cluster()) co_return Error{kNoCluster};
  const Done outcome =
      co_await expect<Done>(co_await context.check_by({Executor::cluster}, context.command));
  const ClusterStatus status = co_await context.ask(ShowStatus{});
  Differences plan{{}, {"afterwards " + outcome.text}};
  if (std::optional<Difference> one = effect(status)) plan.differences = {std::move(*one)};
  co_return plan;
}

/// Only a dry run refuses an unknown range, because the store has more exact words for that.
Plan plan_for_range(const std::string& store, RangeId id, const Context& context,
                    std::function<void(const RangeInfo&, const ClusterStatus&, Difference&)> fill) {
  const ClusterStatus status = co_await context.ask(ShowStatus{});
  const auto found = std::ranges::find_if(
      status.ranges, [&](const RangeInfo& one) { return one.store == store && one.id == id; });
  if (found == status.ranges.end() && context.is_dry_run())
    co_return Error{"this node knows no such range"};
  Difference effect{"range", {}, store + " " + hex_id(id.value), "change"};
  fill(found == status.ranges.end() ? RangeInfo{} : *found, status, effect);
  co_return only(effect);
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

Plan plan(const MuteProblem& command, const Context&) {
  Difference effect = of_problems(command, "mute");
  effect.keys.push_back("duration = " + command.duration);
  co_return only(std::move(effect));
}

Plan plan(const UnmuteProblem& command, const Context&) {
  co_return only(of_problems(command, "unmute"));
}

Plan plan(const SetLogLevel& command, const Context& context) {
  Difference effect = of_own_node("change", context);
  effect.keys = {"log level = " + config::quoted(command.level)};
  co_return only(std::move(effect));
}

Plan plan(const DrainNode& command, const Context& context) {
  return plan_in_cluster(context, [command](const ClusterStatus& status) {
    const auto node = std::ranges::find(status.nodes, command.node, &NodeInfo::id);
    Difference effect{"node", {}, name_of(status, command.node), "change"};
    Values after{{"drains", truth(command.on)}};
    const Values before{{"drains", truth(node != status.nodes.end() && node->drains)}};
    const bool differs = compare(before, after, effect);
    if (command.on) effect.keys.push_back("rate = " + std::to_string(command.rate));
    return differs || command.on ? std::optional(effect) : std::nullopt;
  });
}

Plan plan(const RemoveNode& command, const Context& context) {
  return plan_in_cluster(context, [command](const ClusterStatus& status) {
    const auto stays = [](const NodeInfo& node) { return !node.edge && !node.leaves; };
    const auto node = std::ranges::find(status.nodes, command.node, &NodeInfo::id);
    const bool leaves_two = std::ranges::count_if(status.nodes, stays) == 3 &&
                            node != status.nodes.end() && stays(*node);
    return Difference{"node",   {}, name_of(status, command.node),
                      "remove", {}, leaves_two ? kOneVoter : ""};
  });
}

Async<Answer> judge_level(const RaiseLevel& command, const Context& context) {
  if (context.node.has_cluster()) return context.call({Executor::cluster}, command);
  return answer_from(
      [&](const Reply& reply) { reply(context.shared.host.judge_level(command.to)); });
}

Plan plan(const RaiseLevel& command, const Context& context) {
  if (command.to == 0) co_return {};
  const Answer verdict = co_await judge_level(command, context);
  if (!verdict.is<LevelMayRise>()) co_return {};
  Differences plan = only({"cluster", {}, {}, {}, {}, "keeps out older releases for ever"});
  compare(Values{{"level", std::to_string(context.node.level())}},
          Values{{"level", std::to_string(command.to)}}, plan.differences.back());
  if (!allows(context.node.level(), Feature::closes_for_loss) &&
      allows(command.to, Feature::closes_for_loss))
    plan.notes = notes_of_level_5(co_await context.ask(ListDenials{.limit = kRowsMax}));
  co_return plan;
}

Plan plan(const Scrub&, const Context&) { co_return only({"cluster", {}, {}, "scrub"}); }

Plan plan(const ConfirmSalvage&, const Context& context) {
  if (!records::is_unconfirmed(*context.node.records())) co_return {};
  co_return only({"cluster", {}, {}, "change", {"confirmed = true, was false"}});
}

Plan plan(const TransferLeader& command, const Context& context) {
  return plan_for_range(
      command.store, command.range, context,
      [command](const RangeInfo& range, const ClusterStatus& status, Difference& effect) {
        compare(Values{{"leader", name_of(status, range.leader)}},
                Values{{"leader", name_of(status, command.node)}}, effect);
      });
}

Plan plan(const SplitRange& command, const Context& context) {
  return plan_for_range(
      command.store, command.range, context,
      [](const auto&, const auto&, Difference& effect) { effect.action = "split"; });
}

Plan plan(const RecoverRange& command, const Context& context) {
  return plan_for_range(
      command.store, command.range, context,
      [command](const RangeInfo& range, const ClusterStatus& status, Difference& effect) {
        const NodeId node = command.node ? command.node : status.self;
        compare(Values{{"voters", names_of(status, range.voters)}},
                Values{{"voters", name_of(status, node)}}, effect);
        effect.action = "recover";
        effect.loss = "loses the changes that only the other voters have";
      });
}

Plan plan(const SkipEntry& command, const Context& context) {
  return plan_for_range(command.store, command.range, context,
                        [command](const auto&, const auto&, Difference& effect) {
                          effect.action = "skip entry " + std::to_string(command.entry) + " of";
                          effect.loss = "loses the change that the entry holds";
                        });
}

Plan plan(const SwitchBalancer& command, const Context& context) {
  return plan_in_cluster(context, [command](const ClusterStatus& status) {
    const bool was_on = std::ranges::count(status.balancers_off, command.balancer) == 0;
    const std::string key = command.here ? "on here" : "on";
    return Difference{"balancer",
                      {},
                      command.balancer,
                      "change",
                      {key + " = " + truth(command.on) + ", was " + truth(was_on)}};
  });
}

Plan plan(const TuneBalancer& command, const Context& context) {
  if (command.setting.empty()) co_return {};
  co_return co_await plan_in_cluster(context, [command](const ClusterStatus& status) {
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
