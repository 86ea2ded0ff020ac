#include "actors/admin/process_parts.h"

#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include "actors/loop/actor_stats.h"
#include "actors/process/fail_points.h"
#include "actors/process/logging.h"
#include "actors/process/service_manager.h"
#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kLongUs = 1'000'000;

}  // namespace

admin::Answer ProcessParts::part(const admin::ListActors&) {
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
  return found;
}

admin::Answer ProcessParts::part(const admin::ListBalancers&) {
  admin::Balancers found{{}, node_.balancers.all()};
  for (admin::BalancerInfo& one : found.balancers) {
    one.node = node_.epoch.node;
    one.decided_ms = Clock::wall_time().of(one.decided_ms);
  }
  return found;
}

admin::Answer ProcessParts::part(const admin::ListWaits&) {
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
  return found;
}

admin::Answer ProcessParts::part(const admin::ListListeners&) {
  admin::Listeners found;
  const auto add = [&](const net::ListeningSocket& socket, const char* protocol) {
    const net::Listener& listener = *socket.listener;
    found.listeners.push_back({node_.epoch.node, net::name_of(socket), protocol, listener.has_tls(),
                               static_cast<std::uint64_t>(listener.certificates()->ends_s) * 1000,
                               listener.options().proxy || listener.options().forwarded_for});
  };
  for (const net::ListeningSocket& socket : node_.listeners.sockets()) {
    add(socket, config::has_websocket(socket.listener->options().protocol) ? "websocket" : "mqtt");
  }
  if (const auto& socket = node_.listeners.admin_socket()) add(*socket, "http");
  return found;
}

admin::Answer ProcessParts::part(const admin::ListBridges&) {
  admin::Bridges found;
  for (const auto& [name, one] : node_.bridges.all()) {
    found.bridges.push_back({name, node_.epoch.node, one.up, one.connects, one.sent, one.received,
                             one.sent_dropped + one.received_dropped, one.troubles,
                             one.remote_text});
  }
  return found;
}

admin::Answer ProcessParts::part(const admin::SkipBlockingMessage& command) {
  const std::optional<admin::SinkInfo> sink = node_.sinks.ask_to_skip(command.name);
  if (!sink) return admin::Refused{};
  return admin::Done{"the message " + sink->blocked_id + " on " +
                     config::quoted(sink->blocked_topic) + " goes to dead:" + sink->name +
                     ", unless a try that is under way succeeds"};
}

admin::Answer ProcessParts::part(const admin::ForgetClients& erasure) {
  node_.sinks.erased(erasure.tenant);
  node_.bridges.erased(erasure.tenant);
  return admin::Done{};
}

admin::Answer ProcessParts::part(const admin::ListBackups&) {
  admin::Backups found;
  if (const auto own = node_.backups.newest())
    found.backups.emplace_back(*own).node = node_.epoch.node;
  return found;
}

admin::Answer ProcessParts::part(const admin::SetLogLevel& command) {
  constexpr admin::Words kLevels = admin::SetLogLevel::kLevels;
  const auto level = std::ranges::find(kLevels, command.level);
  if (level == kLevels.end()) return admin::Refused{"level is empty"};
  set_log_level(static_cast<config::LogLevel>(level - kLevels.begin()));
  const char* const until = " and above, until the next reload of its configuration";
  return admin::Done{"this node logs " + command.level + until};
}

admin::Answer ProcessParts::part(const admin::RestartNode& command) {
  if (!ServiceManager::restarts)
    return admin::Refused{"no service manager would start it again (SKALD_SUPERVISED is not 1)"};
  if (!node_.reloads.outcome().error.empty())
    return admin::Refused{"its last reload has failed, so it might not start; see `problems`"};
  // A second signal would cut the stop short.
  if (command.now && ServiceManager::exit_code.exchange(EX_TEMPFAIL) == 0) kill(getpid(), SIGTERM);
  return admin::Done{};
}

admin::Answer ProcessParts::part(const admin::SetFailPoints& command) {
  const Status set = set_fail_points(command.points);
  if (!set) return admin::Refused{set.error().message};
  const std::string points = command.points.empty() ? "none" : command.points;
  return admin::Done{"fail points of this node: " + points};
}

admin::Answer ProcessParts::query(const admin::Question& question) {
  admin::Answer found;
  admin::with_operation(question, [&](const auto& one) {
    if constexpr (requires { this->part(one); }) found = part(one);
  });
  return found;
}

void ProcessParts::tick(std::uint64_t now_us) {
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
