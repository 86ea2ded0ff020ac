#include "mqtt/operations/admin/bridge_changes.h"

#include <absl/strings/str_join.h>

#include "mqtt/connectors/bridge/bridge_list.h"
#include "mqtt/connectors/bridge/routes.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {
namespace {

bridge::Settings bridge_of(const setup::Id& id, const setup::Definition& definition) {
  return {config::options_with(id, definition).bridges.front()};
}

ClientName session_of(const bridge::Settings& one) { return {one.tenant(), one.local_client_id()}; }

bool may_wait_at_other_broker(const config::BridgeOptions& options) {
  return !options.clean_start &&
         std::ranges::any_of(
             bridge::TopicMap(options, kLevelNow).subscriptions(bridge::Side::remote),
             [](const auto& one) { return one.qos != codec::QoS::at_most_once; });
}

}  // namespace

bool is_only_emptied(const ClientName& name, const Node& node) {
  return allows(node.level(), Feature::bridge_emptied) &&
         sink::lists(bridge::list_of(*node.rules()->options), name.tenant, name.id);
}

std::optional<ClientName> session_ended_by(const setup::Step& step) {
  if (!step.before) return std::nullopt;
  const bridge::Settings before = bridge_of(step.id, *step.before);
  if (step.after && bridge_of(step.id, *step.after).tenant() == before.tenant())
    return std::nullopt;
  return session_of(before);
}

Async<std::string> loss_in_bridge(const setup::Step& step, const Context& context) {
  const bridge::Settings before = bridge_of(step.id, *step.before);
  const bridge::Settings after = bridge_of(step.id, step.after.value_or(*step.before));
  const std::optional<ClientName> ended = session_ended_by(step);
  ClientInfo session;
  std::vector<std::string> losses;
  if (ended) {
    const ClientDetail found = co_await context.ask(ShowClient{*ended, {}, 1});
    if (!found.client.empty()) session = found.client.front();
    if (!session.persistent && !found.scope.silent.empty())
      losses.emplace_back("can erase unsent messages, which were not counted");
    if (session.queued > 0) {
      losses.push_back("erases " + count_text(session.queued, "unsent message") +
                       " in the session " + full_name(*ended));
    }
  }
  if (may_wait_at_other_broker(before.options)) {
    // A bridge that is connected has taken the messages of the other broker.
    const bool is_behind = ended && !session.connected;
    if (after.remote_client_id() != before.remote_client_id() || after.options.clean_start ||
        (is_behind && !step.after)) {
      losses.emplace_back("abandons any messages that wait for it at the other broker");
    } else if (is_behind) {
      losses.emplace_back("gives the new tenant any messages that wait at the other broker");
    }
  }
  co_return absl::StrJoin(losses, ", and ");
}

bool is_collecting(const setup::Step& step, const Node& node) {
  bridge::Settings after = bridge_of(step.id, *step.after);
  after.options.former_topics = setup::origin_in(*node.records(), step.id).former_topics;
  after.level = node.level();
  return bridge::Routes(after).are_set_in(node.receivers().routes);
}

}  // namespace skald::admin
