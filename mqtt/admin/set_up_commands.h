// Carries out the operations of admin::Handler::set_up, one at a time, on a thread of its own.
// mqtt/setup/plan.h decides; this asks for what that needs, and takes its steps.
//
// Owned by the admin actor. Bound: kWaitingMax commands wait; further ones are refused.
#pragma once

#include <optional>

#include "actors/process/background.h"
#include "actors/state/blocking_ask.h"
#include "actors/state/node_state.h"

namespace skald::actors {

class SetUpCommands {
 public:
  static constexpr unsigned kWaitingMax = 8;

  SetUpCommands(NodeState& node, BlockingAsk::Send send) : node_(node), ask_(std::move(send)) {}
  /// Interrupts a running command.
  ~SetUpCommands() { ask_.stop(); }

  /// `done` may be called on any thread.
  void submit(admin::Question command, std::function<void(admin::Answer)> done);

 private:
  NodeState& node_;
  BlockingAsk ask_;
  std::atomic<unsigned> waiting_ = 0;
  std::optional<Background> thread_;  // last, so that it ends first
};

/// Fails if the command would change a queue or stream that a file or `apply` has defined. Those
/// belong to the operator, so a tenant's token may not.
Status check_is_tenants_own(const admin::Question& command, NodeState& node);

}  // namespace skald::actors
