#include "mqtt/admin/own_parts.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "actors/loop/actor_stats.h"
#include "actors/process/fail_points.h"
#include "actors/process/logging.h"
#include "config/base/release.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/admin/operations/catalog.h"
#include "mqtt/admin/room_answers.h"
#include "mqtt/admin/tenant_limits.h"
#include "mqtt/auth/authorizer.h"
#include "mqtt/problems/watch.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kLongUs = 1'000'000;

/// Describes, for the operator, whether a message on the question's topic would reach the
/// persistent session of `route`. Applies the same permission checks as real delivery.
const char* way_into_queue(auth::Authorizer& authorizer, const dist::InboxRoute& route,
                           const admin::ShowRoute& question) {
  auth::Decision right = auth::Decision::allowed;
  if (!authorizer.knows_absent_clients() || authorizer.directory()->restricts()) {
    right = authorizer.decide(auth::stored_identity(question.tenant, route.tail()),
                              auth::Action::receive, route.key(), question.topic);
  }
  if (right == auth::Decision::denied) return "not at all: no right to the topic";
  return right == auth::Decision::allowed ? "through its queue"
                                          : "through its queue, if its login allows the topic";
}

}  // namespace

/// Lists the persistent sessions and streams that take the topic. One node can list them all,
/// because every node has their routes. The other receivers are reported by the loops and queues.
template <>
admin::Part OwnParts::part(const admin::ShowRoute& question) {
  admin::Route found;
  for (const auto rules = node_.tenant_rules.newest(); const auto& sink : rules->options->sinks) {
    const config::QueueOptions queue = config::queue_of(sink);
    if (sink.type == config::SinkType::mqtt && config::tenant_of(queue) == question.tenant &&
        topic::matches(sink.filter, question.topic))
      found.receivers.push_back({"(rule)",
                                 sink.filter,
                                 queue.name,
                                 "not if it is the row of a rule: a rule never gets those",
                                 {}});
  }
  dispatch::ReceiverTries tries;
  std::uint64_t version = 0;
  node_.receivers.refresh(tries, version);
  const auto* trie = tries.routes.tries().find(question.tenant);
  if (trie == nullptr) return {std::move(found), {}};
  const std::uint64_t most = admin::rows_of(question.limit);
  auth::Authorizer authorizer;
  authorizer.set_directory(node_.tenant_rules.newest()->users->with(node_.records.newest()));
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
                                 way_into_queue(authorizer, *one, question),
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
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListActors&) {
  admin::Actors found;
  for (ActorStats::Info& actor : ActorStats::all()) {
    found.actors.push_back({node_.epoch.node, std::move(actor.kind), std::move(actor.thread),
                            actor.waiting, actor.handled, std::move(actor.state)});
  }
  for (std::size_t loop = 0; loop < node_.connections.size(); ++loop) {
    const std::string count = std::to_string(node_.connections[loop].load());
    found.actors.push_back({node_.epoch.node, "sessions", "loop " + std::to_string(loop), 0, 0,
                            count + " connected, each an actor"});
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListBalancers&) {
  admin::Balancers found{{}, node_.balancers.all()};
  for (admin::BalancerInfo& one : found.balancers) {
    one.node = node_.epoch.node;
    one.decided_ms = Clock::wall_time().of(one.decided_ms);
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListWaits&) {
  admin::Waits found;
  const std::uint64_t now_us = Clock::monotonic_us();
  for (const ActorStats::Info& actor : ActorStats::all()) {
    const auto known = progress_.find(actor.number);
    if (known == progress_.end() || known->second.since_us == 0) continue;
    const std::uint64_t waits_us = now_us - known->second.since_us;
    if (waits_us < kLongUs || actor.handled != known->second.handled) continue;
    found.waits.push_back({node_.epoch.node, "actor", actor.kind + " on " + actor.thread,
                           waits_us / 1000,
                           std::to_string(actor.waiting) + " messages wait, and it handles none"});
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListStats& question) {
  admin::Stats found;
  std::uint64_t any = 0;
  if (const auto stats = node_.stats.newer(any))
    found.nodes.assign(question.history ? stats->begin() : stats->end() - 1, stats->end());
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ShowUsage& question) {
  return {list_budgets(question, node_), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListListeners&) {
  admin::Listeners found;
  const auto add = [&](const net::ListeningSocket& socket, const char* protocol) {
    const net::Listener& listener = *socket.listener;
    found.listeners.push_back({node_.epoch.node, net::name_of(socket), protocol, listener.has_tls(),
                               static_cast<std::uint64_t>(listener.certificate_ends_s()) * 1000,
                               listener.options().proxy || listener.options().forwarded_for});
  };
  for (const net::ListeningSocket& socket : node_.listeners.sockets()) {
    add(socket, config::has_websocket(socket.listener->options().protocol) ? "websocket" : "mqtt");
  }
  if (const auto& socket = node_.listeners.admin_socket()) add(*socket, "http");
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListBridges&) {
  admin::Bridges found;
  for (const auto& [name, one] : node_.bridges.all()) {
    found.bridges.push_back({name, node_.epoch.node, one.up, one.connects, one.sent, one.received,
                             one.sent_dropped + one.received_dropped, one.troubles,
                             one.remote_text});
  }
  for (const auto rules = node_.tenant_rules.newest();
       const auto& wanted : rules->options->bridges) {
    for (admin::BridgeInfo& one : found.bridges)
      one.paused |= wanted.paused && one.name == wanted.name;
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::SkipBlockingMessage& command) {
  const std::optional<admin::SinkInfo> sink = node_.sinks.ask_to_skip(command.name);
  if (!sink) return {admin::Refused{}, {}};
  return {
      admin::Done{"the message " + sink->blocked_id + " on " + config::quoted(sink->blocked_topic) +
                  " goes to dead:" + sink->name + ", unless a try that is under way succeeds"},
      {}};
}

template <>
admin::Part OwnParts::part(const admin::ListSinks&) {
  admin::Sinks found{{}, node_.sinks.all()};
  for (admin::SinkInfo& one : found.sinks) {
    if (one.state != "standby" && one.state != "paused") one.node = node_.epoch.node;
    const problem::Key lags{problem::Kind::sink_lags, {}, one.name};
    if (one.state == "running" &&
        std::ranges::count(node_.problems->problems(), lags, &problem::Problem::key) > 0)
      one.state = "lagging";
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListBackups&) {
  admin::Backups found;
  if (const auto own = node_.backups.newest())
    found.backups.emplace_back(*own).node = node_.epoch.node;
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::CountBehind& question) {
  return {admin::Count{node_.revision_in_force < question.revision}, {}};
}

template <>
admin::Part OwnParts::part(const admin::ListVersions&) {
  return {admin::Versions{{}, {{node_.epoch.node, kRelease.version}}}, {}};
}

template <>
admin::Part OwnParts::part(const admin::ListMeters& question) {
  admin::Meters found;
  const std::string first = std::max(question.tenant, question.after + '\0');
  for (const auto& [name, one] : node_.readings.page(first, admin::rows_of(question.limit) + 1)) {
    if (!question.tenant.empty() && name != question.tenant) break;
    found.tenants.push_back({name,
                             {{node_.epoch.node, one.since_ms, one.clients, one.connects,
                               one.received, one.sent, one.received_bytes, one.sent_bytes}}});
  }
  return {std::move(found), {}};
}

template <>
admin::Part OwnParts::part(const admin::ListLimits& question) {
  return {list_limits(question, node_), {}};
}

template <>
admin::Part OwnParts::part(const admin::SetLogLevel& command) {
  constexpr std::array kLevels = {"error", "warning", "notice", "info", "debug"};
  const auto* const level = std::ranges::find(kLevels, command.level);
  if (level == kLevels.end()) {
    return {admin::Refused{"levels are error, warning, notice, info, debug"}, {}};
  }
  set_log_level(static_cast<config::LogLevel>(level - kLevels.begin()));
  const char* const until = " and above, until the next reload of its configuration";
  return {admin::Done{"this node logs " + command.level + until}, {}};
}

template <>
admin::Part OwnParts::part(const admin::SetFailPoints& command) {
  const Status set = set_fail_points(command.points);
  if (!set) return {admin::Refused{set.error().message}, {}};
  const std::string points = command.points.empty() ? "none" : command.points;
  return {admin::Done{"fail points of this node: " + points}, {}};
}

admin::Part OwnParts::query(const admin::Question& question, bool from_peer) {
  if (from_peer && question.is<admin::ShowRoute>()) return {admin::Route{}, {}};
  admin::Part found;
  admin::with_operation(question, [&]<class Q>(const Q& one) {
    if constexpr ((Q::kInfo.handler.actors & admin::Handler::own) != 0) found = part(one);
  });
  return found;
}

void OwnParts::tick(std::uint64_t now_us) {
  std::map<std::uint64_t, Progress> now;
  for (const ActorStats::Info& actor : ActorStats::all()) {
    if (actor.waiting == 0) continue;
    const auto before = progress_.find(actor.number);
    const bool stands = before != progress_.end() && before->second.handled == actor.handled;
    now[actor.number] = {actor.handled, stands ? before->second.since_us : now_us};
  }
  progress_ = std::move(now);
}

}  // namespace skald::actors
