// Runs those commands of operators that need a thread which is no actor: hashes of passwords, the
// set-up, charts, tests of sinks, reloads, and the gateway of the console. Each thread starts on
// demand.
//
// Owned by the admin actor, which gets each answer as Commanded.
#pragma once

#include <caf/actor_addr.hpp>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/console/console_gateway.h"
#include "actors/process/background.h"
#include "actors/state/blocking_ask.h"
#include "actors/state/node_state.h"
#include "mqtt/operations/admin/ready.h"

namespace skald::actors {

/// Lets another thread ask the admin actor at this address.
BlockingAsk::Send asking_as(caf::actor_addr admin, admin::Origin origin);

class AdminJobs {
 public:
  AdminJobs(NodeState& node, caf::actor_addr admin) : node_(node), admin_(std::move(admin)) {}

  void run(admin::Executor::Kind kind, admin::OperatorCommand job);
  void console_opened(const admin::Answer& answer);
  /// Call it once a second.
  void tick();

 private:
  void submit(admin::Executor::Kind thread, std::function<void()> task);
  void open_console(admin::Reply reply);

  NodeState& node_;
  const caf::actor_addr admin_;
  std::unique_ptr<ConsoleGateway> console_;  // it closes when it is idle
  std::optional<admin::Answer> console_open_;
  std::vector<admin::Reply> console_requesters_;
  // Their queues are bounded, because the monitor passes on at most Monitor::kQuestionsMax
  // requests.
  std::map<admin::Executor::Kind, Background> threads_;
};

}  // namespace skald::actors
