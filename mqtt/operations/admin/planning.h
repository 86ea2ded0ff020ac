// Makes the plan of one command, before that is carried out (docs/internals/plans.md).
//
// A Planning is a plain value that the steps of one plan pass on. It looks things up by the
// Dispatcher's calls, and changes nothing.
#pragma once

#include <functional>
#include <utility>

#include "mqtt/operations/admin/calls.h"
#include "mqtt/operations/admin/host.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/status_rounds.h"
#include "mqtt/setup/plan.h"

namespace skald::admin {

struct TryOnTraffic;

/// Asks run_set_up() what one step about a tenant would lose. Its answer is a plan. Only the node
/// itself asks it, and only for its operators.
struct TryStep {
  static constexpr OperationInfo kInfo{.name = "try_step"};

  setup::Step step;
};

/// Asks the first loop for the keys of a queue or stream, as a DefinitionList with one or no entry.
/// Only the node itself asks it.
struct DescribeDeclared {
  static constexpr OperationInfo kInfo{.name = "describe_declared"};

  setup::Id id;
};

struct Planning {
  const Node& node;
  const Host& host;
  Calls& calls;
  StatusRounds& status;
  Question command;
  Reach reach = Reach::cluster;
  /// Call it once, with the plan or with the reason why the command would be refused.
  std::function<void(Result<Differences>)> done;

  /// Then somebody reads the plan, so it is worth counting what the command would touch.
  bool is_dry_run() const { return command.consent.dry_run; }
  void has(Difference effect) const { done(Differences{{std::move(effect)}}); }

  /// Each of these ends the planning if the answer is a refusal, and else calls `then`.
  template <class Operation>
  void look_up(const Operation& question,
               std::function<void(typename Operation::Answer)> then) const {
    calls.gather(question, expecting(std::move(then)), reach);
  }
  template <class Answer>
  void ask(Executor whom, Question question, std::function<void(Answer)> then) const {
    calls.command(whom, std::move(question), expecting(std::move(then)));
  }
  void with_status(std::function<void(ClusterStatus)> then) const {
    status.ask(expecting(std::move(then)));
  }
  /// Lets the executor check the command. Requires: it obeys Consent::dry_run for this operation.
  void check_by(Executor whom, std::function<void(Done)> then) const;

  /// Ends the planning. The last effect of `plan` gets the loss of `step`, which then needs a yes.
  void try_step(setup::Step step, Differences plan) const;
  /// Returns a planning that, before it ends, tries changes of roles, users or filters on recent
  /// traffic.
  Planning trying(const records::Changes& changes) const;
  Planning trying(TryOnTraffic tried) const;

 private:
  template <class Expected>
  Reply expecting(std::function<void(Expected)> then) const {
    return [done = done, then = std::move(then)](Answer answer) {
      Result<Expected> found = expect<Expected>(std::move(answer));
      found ? then(std::move(*found)) : done(found.error());
    };
  }
};

/// Requires: the command's Descriptor::planned_by is `planning`, and it has passed prepare().
void make_plan(const Planning& planning);
/// For a command of Handler::records, whose effects follow from its changes of the records.
void add_losses(Differences plan, const Planning& planning);

}  // namespace skald::admin
