#include "mqtt/operations/admin/bridge_changes.h"

#include <absl/strings/str_join.h>

#include "config/queues.h"
#include "mqtt/connectors/bridge/settings.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {
namespace {

bridge::Settings bridge_of(const setup::Id& id, const setup::Definition& definition) {
  return {config::options_with(id, definition).bridges.front()};
}

ClientName session_of(const bridge::Settings& one) {
  return {std::string(config::tenant_of({.tenant = one.options.tenant})), one.local_client_id()};
}

bool may_wait_at_other_broker(const config::BridgeOptions& options) {
  return !options.clean_start &&
         std::ranges::any_of(bridge::TopicMap(options).subscriptions(bridge::Side::remote),
                             [](const auto& one) { return one.qos != codec::QoS::at_most_once; });
}

}  // namespace

Result<std::string> loss_in_bridge(const setup::Step& step, BlockingCalls& calls) {
  if (!step.before) return std::string();
  const bridge::Settings before = bridge_of(step.id, *step.before);
  const bridge::Settings after = bridge_of(step.id, step.after.value_or(*step.before));
  const ClientName name = session_of(before);
  const bool leaves_session = !step.after || session_of(after).tenant != name.tenant;
  const bool shortens = after.options.session_expiry_s < before.options.session_expiry_s;
  ClientInfo session;
  std::vector<std::string> losses;
  if (leaves_session || shortens) {
    const auto found = expect<ClientDetail>(calls.ask(ShowClient{name, {}, 1}));
    if (!found) return found.error();
    if (!found->client.empty()) session = found->client.front();
    if (!session.persistent && !found->scope.silent.empty())
      losses.emplace_back("can leave messages unsent, which were not counted");
  }
  const std::string count = count_text(session.queued, "message");
  if (session.queued > 0 && leaves_session) {
    losses.push_back("leaves " + count + " unsent in the session " + full_name(name));
  } else if (session.queued > 0 && !session.connected) {
    losses.push_back("erases up to " + count + " unless it connects within " +
                     duration_text(after.options.session_expiry_s));
  }
  if (may_wait_at_other_broker(before.options)) {
    // A bridge that is connected has taken the messages of the other broker.
    const bool is_behind = leaves_session && !session.connected;
    if (after.remote_client_id() != before.remote_client_id() || after.options.clean_start ||
        (is_behind && !step.after)) {
      losses.emplace_back("abandons any messages that wait for it at the other broker");
    } else if (is_behind) {
      losses.emplace_back("gives the new tenant any messages that wait at the other broker");
    }
  }
  return absl::StrJoin(losses, ", and ");
}

bool is_collecting(const setup::Step& step, const Node& node) {
  using bridge::Side, bridge::TopicMap;
  bridge::Settings after = bridge_of(step.id, *step.after);
  after.options.former_topics = setup::origin_in(*node.records(), step.id).former_topics;
  const TopicMap topics(after.options);
  const ClientName name = session_of(after);
  const dispatch::ReceiverTries tries = node.receivers();
  const auto route_of = [&](const std::string& filter) {
    return tries.routes.find_inbox(name.tenant, filter, name.id);
  };
  const auto is_subscribed = [&](const TopicMap::Wanted& one) {
    if (!bridge::needs_route(one.filter)) return true;
    const dist::InboxRoute* route = route_of(one.filter);
    return route != nullptr &&
           route->value.id - topics.first_id(Side::local) < TopicMap::kIdsPerVersion;
  };
  return std::ranges::all_of(topics.subscriptions(Side::local), is_subscribed) &&
         std::ranges::none_of(topics.former_filters(Side::local), route_of);
}

}  // namespace skald::admin
