#include "mqtt/operations/admin/planning.h"

#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/operations/admin/plans/plans.h"

namespace skald::admin {

void Planning::check_by(Executor whom, std::function<void(Done)> then) const {
  Question trial = command;
  trial.consent.dry_run = true;
  ask(whom, std::move(trial), std::move(then));
}

void Planning::try_step(setup::Step step, Differences plan) const {
  const auto tried = [done = done, yes = command.consent.yes, plan](Answer answer) mutable {
    const Result<Differences> found = expect<Differences>(std::move(answer));
    // A confirmed command does not depend on its trial.
    if (!found) return yes ? done(std::move(plan)) : done(found.error());
    if (!found->differences.empty()) plan.differences.back().loss = found->differences.back().loss;
    plan.notes = found->notes;
    plan.needs_yes = found->needs_yes;
    done(std::move(plan));
  };
  calls.command({Executor::set_up}, TryStep{std::move(step)}, tried);
}

Planning Planning::trying(const records::Changes& changes) const {
  TryOnTraffic tried;
  tried.add(changes, *node.users());
  return trying(std::move(tried));
}

Planning Planning::trying(TryOnTraffic tried) const {
  Planning first = *this;
  if (tried.empty()) return first;
  first.done = [tried, last = *this](Result<Differences> plan) {
    if (!plan) return last.done(std::move(plan));
    last.look_up(tried, [tried, last, plan](const Trial& trial) {
      last.with_status([tried, last, trial, whole = *plan](const ClusterStatus& known) mutable {
        add_findings(tried, trial, known, whole);
        last.done(std::move(whole));
      });
    });
  };
  return first;
}

/// A command without an overload of plan() in plans.h does not compile.
void make_plan(const Planning& planning) {
  with_operation(planning.command, [&]<class Q>(const Q& one) {
    if constexpr (planned_by<Q>() == PlannedBy::planning) plan(one, planning);
  });
}

}  // namespace skald::admin
