// One request of an operator, and the calls that its coroutines (async.h) can await.
//
// They run on the control loop, so they give long computations to a thread. A refusal of a call
// fails the coroutine. So does a call that gets no answer in kForgetUs.
#pragma once

#include <absl/functional/function_ref.h>

#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "mqtt/operations/admin/async.h"
#include "mqtt/operations/admin/calls.h"
#include "mqtt/operations/admin/host.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/status_rounds.h"
#include "mqtt/protocol/client/operator_client.h"

namespace skald::admin {

inline constexpr Executor kFirstLoop{Executor::loop, 0};

/// The part of the Dispatcher that all requests share.
struct Shared {
  Host& host;
  Calls& calls;
  StatusRounds& status;
  std::vector<std::unique_ptr<client::OperatorClient>> clients{};
  /// The growth of each tenant's records by the commands that are under way.
  std::multimap<std::string, std::weak_ptr<const tenant::Amount>> reserved{};
  /// The requests that use a thread of the set-up, and behind them those that wait for it.
  std::map<Executor::Kind, std::list<const struct Context*>> turns{};
  bool tests_sink = false;
  bool is_stopped = false;
};

/// Awaits the answer that `begin` arranges for.
Async<Answer> answer_from(absl::FunctionRef<void(Reply)> begin);

struct Context {
  static constexpr std::uint64_t kTimeoutUs = 5'000'000;

  const Node& node;
  Shared& shared;
  Question command;
  std::string tenant{};  ///< to which the requester's token is confined, if any
  Reach reach = Reach::cluster;
  /// The thread of compute(). Without one, the request's work is small.
  std::optional<Executor::Kind> thread{};
  /// The changes that the command has made, also if it fails later. They go to the journal.
  std::optional<std::vector<Difference>> effects{};
  /// See Calls::gather(). Empty for a step, which must go on without the nodes that are down.
  std::set<NodeId> members{};

  /// Then somebody reads the plan, so it is worth counting what the command would touch.
  bool is_dry_run() const { return command.consent.dry_run; }

  /// Carries out another operation as a step of this one: without a plan, and for all tenants.
  Async<Answer> run(Question step) const;
  template <class Operation, class Expected = Operation::Answer>
  Async<Expected> ask(Operation question) const {
    co_return co_await expect<Expected>(co_await run(std::move(question)));
  }
  Async<Answer> call(Executor whom, Question wanted) const;
  /// Requires: the executor obeys Consent::dry_run for this operation.
  Async<Answer> check_by(Executor whom, Question wanted) const;
  /// Ends when all nodes have the records.
  Async<> commit(records::Changes changes) const;
  /// Waits until all nodes that answer obey the committed limits, sinks and bridges. Gives false
  /// if that takes too long.
  Async<bool> await_nodes() const;

  /// Runs `work` on that thread. It may use the locals of the coroutine, which waits meanwhile.
  Async<> offload(Executor::Kind to, absl::FunctionRef<Status()> work) const;
  Async<> compute(absl::FunctionRef<Status()> work) const;
  /// Polls `is_done`, which may be a coroutine. Gives false if the time is up, or the node stops.
  Async<bool> until(auto is_done, std::uint64_t timeout_us = kTimeoutUs) const {
    for (const std::uint64_t end_us = node.monotonic_us() + timeout_us;;) {
      if constexpr (std::is_same_v<decltype(is_done()), bool>) {
        if (is_done()) co_return true;
      } else if (co_await is_done()) {
        co_return true;
      }
      if (shared.is_stopped || node.monotonic_us() >= end_us) co_return false;
      co_await answer_from([this](Reply reply) { shared.calls.pause(std::move(reply)); });
    }
  }

  /// Gives the answer of `execute` if the command's consent covers the plan; see answer_instead().
  Async<Answer> carry_out(Differences plan, absl::FunctionRef<Async<Answer>()> execute);
};

/// Passes the command to those that its declaration names. Requires: it has passed prepare().
Async<Answer> execute(Context& context);

}  // namespace skald::admin
