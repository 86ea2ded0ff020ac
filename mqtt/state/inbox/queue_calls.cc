// Forwards operations to queues and streams. These use the same incarnation counter and outbox as
// the range's sessions.

#include "config/base/release.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/queue/codec.h"

namespace skald::inbox {

void StateMachine::step_queues(Work& work, absl::FunctionRef<void(queue::Step&)> take) {
  const auto number = [&work] { return has_numbers(work) ? next_number(work) : 0; };
  queue::Step step{work.context.stamp_us / 1000, work.applied.writes, number, work.context.level};
  step.tells_claims = delivers_;
  take(step);
  swept_.bytes += step.expired_bytes;
  swept_.recalled.append_range(step.recalled);
  for (queue::Claimed& claimed : step.claimed) {
    work.applied.effects.emplace_back(range::EffectScope::leader_only, std::move(claimed));
  }
  for (const queue::Reroute& reroute : step.reroutes)
    add_intent(work, reroute.prefix, reroute.intent, reroute);
}

void StateMachine::run(Work& work, const QueueCall& call) {
  const Found found = find(call.name);
  if (found.result != Result::done) return refuse(work, found.result);
  work.applied.reply.results.reserve(work.command.operations.size());
  step_queues(work, [&](queue::Step& step) {
    const queue::Machine::Address address{found.key, call.name.tenant, call.name.client_id};
    const auto* append = std::get_if<queue::Append>(&call.operation);
    const queue::Answer answer = append != nullptr && stream::partition_named(address.inbox)
                                     ? streams_.append(step, address, *append)
                                     : queues_.apply(step, address, call.operation);
    if (answer.result == queue::Answer::Result::invalid) ++invalid_;
    if (answer.fill && !answer.refuses && allows(step.level, Feature::kept_backlogs) &&
        queue::is_large(answer.fill->bytes, answer.fill->messages))
      note_large(found.key);
    // Other answers are mostly short enough to need no allocation.
    const std::uint32_t level = work.context.level;
    work.list(Result::done).answer =
        append != nullptr ? queue::encoded(answer, level) : queue::kFormat.encode(level, answer);
  });
}

void StateMachine::run(Work& work, const StreamCall& call) {
  const Found found = find(call.name);
  if (found.result != Result::done) return refuse(work, found.result);
  const stream::Answer answer =
      call_stream(work, {found.key, call.name.tenant, call.name.client_id}, call.operation);
  if (answer.result == stream::Answer::Result::invalid) ++invalid_;
  work.list(Result::done).answer = stream::kFormat.encode(work.context.level, answer);
}

stream::Answer StateMachine::call_stream(Work& work, const stream::Machine::Address& address,
                                         const stream::Operation& operation) {
  stream::Answer answer;
  step_queues(work, [&](queue::Step& step) { answer = streams_.apply(step, address, operation); });
  if (answer.result == stream::Answer::Result::changed) {
    const std::uint64_t id = answer.declaration.version;
    add_intent(work, address.prefix, id,
               stream::Changed{id, std::string(address.prefix), answer.declaration});
  }
  return answer;
}

}  // namespace skald::inbox
