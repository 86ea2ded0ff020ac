// Runs the operations of admin::Handler::set_up, one at a time, on a thread of its own.
//
// Owned by the admin actor. Bound: kWaitingMax commands wait; further ones are refused.
#pragma once

#include <optional>

#include "actors/process/background.h"
#include "actors/state/blocking_ask.h"
#include "actors/state/node_view.h"
#include "mqtt/operations/admin/blocking_calls.h"

namespace skald::actors {

class SetUpThread final : private admin::BlockingCalls {
 public:
  static constexpr unsigned kWaitingMax = 8;

  SetUpThread(NodeState& node, BlockingAsk::Send send) : node_(node), ask_(std::move(send)) {}
  /// Interrupts a running command.
  ~SetUpThread() { ask_.stop(); }

  /// `done` may be called on any thread.
  void submit(admin::Question command, std::function<void(admin::Answer)> done);

 private:
  Result<admin::Answer> ask(const admin::Question& question) override { return ask_(question); }
  Status commit(records::Changes changes) override;
  bool pause(std::uint64_t ms) override;

  NodeState& node_;
  BlockingAsk ask_;
  std::atomic<unsigned> waiting_ = 0;
  std::optional<Background> thread_;  // last, so that it ends first
};

}  // namespace skald::actors
