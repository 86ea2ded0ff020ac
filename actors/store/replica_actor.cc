#include "actors/store/replica_actor.h"

#include <spdlog/fmt/fmt.h>

#include <variant>

#include "actors/messages/store.h"

namespace skald::actors {

namespace {

const char* role_of(const range::Range& range) {
  if (!range.initialised()) return "awaits its data";
  if (range.leads()) return "leader";
  if (range.raft().role() != raft::Role::kFollower) return "candidate";
  const range::Replica* own = range.descriptor().find(range.id());
  return own != nullptr && own->role == range::Replica::Role::kLearner ? "learner" : "follower";
}

}  // namespace

Handlers ReplicaActor::make_handlers() {
  show();
  return {[this](const StepReplica& round) { step(round.inputs); }};
}

void ReplicaActor::step(const range::Inputs& inputs) {
  replica_->step(inputs);
  bool ticked = false;
  for (const range::Input& input : inputs) {
    ticked = ticked || std::holds_alternative<range::Ticked>(input);
    const auto* command = std::get_if<range::Timed<range::ManageRequest>>(&input);
    if (command == nullptr || std::holds_alternative<range::EndEpoch>(command->request.body))
      continue;
    command_ = ", last command: " + range::describe(command->request);
  }
  // Update the status line only on ticks, because show() takes a lock and formats a string.
  if (ticked) show();
}

void ReplicaActor::show() {
  const range::Range& range = replica_->range();
  const raft::Index applied = range.initialised() ? range.applier().applied().index : 0;
  const raft::Term term = range.raft().term();
  const char* const role = role_of(range);
  if (shown_ == std::tie(role, term, applied, command_)) return;
  shown_ = {role, term, applied, command_};
  actor_stats().say(fmt::format("range {:016x}: {}, term {}, applied {}{}", replica_->id().value,
                                role, term, applied, command_));
}

}  // namespace skald::actors
