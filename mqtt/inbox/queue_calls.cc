// Forwards operations to the queues of shared groups. These queues use the same incarnation counter
// and outbox as the range's sessions.

#include "mqtt/inbox/state_machine.h"
#include "mqtt/queue/codec.h"

namespace skald::inbox {

void StateMachine::step_queues(Work& work, absl::FunctionRef<void(queue::Step&)> take) {
  const auto number = [&work] { return has_numbers(work) ? next_number(work) : 0; };
  queue::Step step{work.context.stamp_us / 1000, work.applied.writes, number, work.context.level};
  take(step);
  swept_.bytes += step.expired_bytes;
  for (queue::Claimed& claimed : step.claimed) {
    work.applied.effects.emplace_back(range::EffectScope::leader_only, std::move(claimed));
  }
  for (const queue::Reroute& reroute : step.reroutes)
    add_intent(work, reroute.prefix, reroute.intent, reroute);
}

void StateMachine::run(Work& work, const QueueCall& call) {
  const Found found = find(call.name);
  if (found.result != Result::done) return refuse(work, found.result);
  step_queues(work, [&](queue::Step& step) {
    const queue::Answer answer =
        queues_.apply(step, {found.key, call.name.tenant, call.name.client_id}, call.operation);
    if (answer.result == queue::Answer::Result::invalid) ++invalid_;
    work.list(Result::done).answer = queue::encoded(answer, work.context.level);
  });
}

}  // namespace skald::inbox
