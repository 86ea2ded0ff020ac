#include "mqtt/operations/admin/own_parts.h"

#include <algorithm>
#include <utility>

#include "config/base/release.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/access/auth/authorizer.h"
#include "mqtt/connectors/bridge/bridge_list.h"
#include "mqtt/node/stores/erasure_match.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/room_answers.h"
#include "mqtt/operations/admin/tenant_limits.h"

namespace skald::admin {

namespace {

/// Describes, for the operator, whether a message on the question's topic would reach the
/// persistent session of `route`. Applies the same permission checks as real delivery.
const char* way_into_queue(auth::Authorizer& authorizer, const dist::InboxRoute& route,
                           const ShowRoute& question, std::string_view bridges) {
  if (bridge::is_removed(bridges, question.tenant, route.key()))
    return "not at all: the bridge was removed";
  auth::Decision right = auth::Decision::allowed;
  if (!authorizer.knows_absent_clients() || authorizer.directory()->restricts()) {
    right = authorizer.decide(auth::stored_identity(question.tenant, route.tail()),
                              auth::Action::receive, route.key(), question.topic);
  }
  if (right == auth::Decision::denied) return "not at all: no right to the topic";
  return right == auth::Decision::allowed ? "through its queue"
                                          : "through its queue, if its login allows the topic";
}

/// Lists the persistent sessions and streams that take the topic. One node can list them all,
/// because every node has their routes. The other receivers are reported by the loops and queues.
Answer part(const Node& node, const ShowRoute& question) {
  Route found;
  for (const auto rules = node.rules(); const auto& sink : rules->options->sinks) {
    const config::QueueOptions queue = config::queue_of(sink);
    if (sink.type == config::SinkType::mqtt && config::tenant_of(queue) == question.tenant &&
        topic::matches(sink.filter, question.topic))
      found.receivers.push_back({"(rule)",
                                 sink.filter,
                                 queue.name,
                                 "not if it is the row of a rule: a rule never gets those",
                                 {}});
  }
  const dispatch::ReceiverTries tries = node.receivers();
  const auto* trie = tries.routes.tries().find(question.tenant);
  if (trie == nullptr) return found;
  const std::uint64_t most = rows_of(question.limit);
  auth::Authorizer authorizer;
  authorizer.set_directory(node.users());
  const std::string bridges = bridge::list_of(*node.rules()->options);
  const auto has_room = [&] {
    found.more |= found.receivers.size() == most;
    return !found.more;
  };
  trie->match_named(question.topic, [&](const std::string& filter, const auto& routes) {
    dist::InboxRoutes::Walk inboxes(routes->inboxes);
    for (const auto* one = inboxes.next(); one != nullptr && has_room(); one = inboxes.next()) {
      found.receivers.push_back({std::string(one->key()),
                                 filter,
                                 {},
                                 way_into_queue(authorizer, *one, question, bridges),
                                 {},
                                 static_cast<std::uint64_t>(one->value.qos),
                                 one->value.no_local});
    }
    topic::PersistentMap<dist::Group>::Walk groups(routes->groups());
    for (const auto* one = groups.next(); one != nullptr; one = groups.next()) {
      if (!stream::is_id(one->key()) || one->value.is_alias || !has_room()) continue;
      found.receivers.push_back({{},
                                 filter,
                                 std::string(topic::parse_stream(one->key()).name),
                                 "into the stream",
                                 {},
                                 2,
                                 false});
    }
  });
  return found;
}

Answer part(const Node& node, const ListStats& question) {
  Stats found;
  if (const auto stats = node.history())
    found.nodes.assign(question.history ? stats->begin() : stats->end() - 1, stats->end());
  return found;
}

Answer part(const Node& node, const ShowUsage& question) { return list_budgets(question, node); }

Answer part(const Node& node, const ListVersions&) {
  return Versions{{}, {{node.id(), kRelease.version}}};
}

Answer part(const Node& node, const ListMeters& question) {
  Meters found;
  const std::string first = std::max(question.tenant, question.after + '\0');
  for (const auto& [name, one] : node.readings(first, rows_of(question.limit) + 1)) {
    if (!question.tenant.empty() && name != question.tenant) break;
    found.tenants.push_back({name,
                             {{node.id(), one.since_ms, one.clients, one.connects, one.received,
                               one.sent, one.received_bytes, one.sent_bytes}}});
  }
  return found;
}

Answer part(const Node& node, const ListLimits& question) { return list_limits(question, node); }

void mark_paused(Bridges& found, const Node& node) {
  for (const auto rules = node.rules(); const auto& wanted : rules->options->bridges) {
    for (BridgeInfo& one : found.bridges) one.paused |= wanted.paused && one.name == wanted.name;
  }
}

void mark_running(Sinks& found, const Node& node, const problem::Watch& watch) {
  for (SinkInfo& one : found.sinks) {
    if (one.state != "standby" && one.state != "paused") one.node = node.id();
    const problem::Key lags{problem::Kind::sink_lags, {}, one.name};
    if (one.state == "running" &&
        std::ranges::count(watch.problems(), lags, &problem::Problem::key) > 0)
      one.state = "lagging";
  }
}

}  // namespace

Answer own_part(const Question& question, Reach reach, const Node& node, Host& host) {
  // Every node has the same routes, so only the asked one lists them.
  if (reach == Reach::part && question.is<ShowRoute>()) return Route{};
  if (const auto* behind = question.get_if<CountBehind>())
    return Count{host.revision_in_force() < behind->revision};
  if (const auto* gone = question.get_if<ForgetClients>()) {
    const stores::ErasureMatch match(gone->tenant, {gone->clients, gone->user, gone->filters});
    host.problems().devices().forget_if([&](const auth::ShownCertificate& one) {
      return one.tenant == gone->tenant && match.has_client(one.client_id, one.user);
    });
    if (gone->is_purge()) return Done{};
    // Sinks, bridges and their problems are the operator's.
    const auto is_erased = [match, gone = *gone](const std::string& tenant, std::string_view text) {
      return (tenant.empty() ? !gone.is_by_tenant : tenant == gone.tenant) &&
             match.is_quoted_in(text);
    };
    host.problems().erase_details(is_erased);
    if (gone->is_by_tenant) return Done{};
    host.journal().each([&is_erased](journal::Event& one) {
      if (one.kind <= journal::Kind::resolved && is_erased(one.tenant, one.text))
        one.text.replace(one.text.find('"'), one.text.npos, "(its details are erased)");
    });
    host.part_of_process(question);
    return Done{};
  }
  std::optional<Answer> known;
  with_operation(question, [&](const auto& one) {
    if constexpr (requires { part(node, one); }) known = part(node, one);
  });
  if (auto* stats = known ? known->get_if<Stats>() : nullptr) {
    for (NodeStats& one : stats->nodes) one.started_ms = host.problems().started_ms();
  }
  if (known) return std::move(*known);
  Answer found = host.part_of_process(question);
  if (auto* bridges = found.get_if<Bridges>()) mark_paused(*bridges, node);
  if (auto* sinks = found.get_if<Sinks>()) mark_running(*sinks, node, host.problems());
  return found;
}

}  // namespace skald::admin
