// The plans of commands that delete a queue or stream, or act on its messages.
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/steps.h"

namespace skald::admin {
namespace {

constexpr const char* kUncounted = "erases its messages, which were not counted";

/// Lets the first loop check the command, and then looks up the present definition.
Async<setup::Definition> definition_of(const setup::Id& id, const std::string& typed,
                                       const Context& context) {
  co_await context.check_by(kFirstLoop, context.command);
  const Described present = co_await describe(id, context);
  if (!present.state) co_return lack_of(id.section(), typed);
  co_return *present.state;
}

/// Gives no queue if no leader lists it. A dry run then fails, unless the queue is declared, or a
/// node has not answered.
Async<QueueDetail> checked_queue(const PeekQueue& peek, const Context& context) {
  co_await context.check_by(kFirstLoop, context.command);
  const QueueDetail found = co_await context.ask(peek);
  if (found.queue.empty() && found.scope.silent.empty() && context.is_dry_run() &&
      !is_routed({setup::Kind::queue, peek.tenant, peek.name}, context.node))
    co_return lack_of("queue", peek.name);
  co_return found;
}

std::string erasing(std::uint64_t count) {
  return count == 0 ? "" : "erases " + count_text(count, "message");
}

Plan plan_erasing_stream(const OneStream& command, bool deletes, const Context& context) {
  const setup::Id id{setup::Kind::stream, command.tenant, command.name};
  const setup::Definition present = co_await definition_of(id, id.name, context);
  Difference effect =
      deletes ? effect_of({id, present, {}}) : Difference{"stream", id.tenant, id.name, "purge"};
  const Result<setup::Held> held = co_await attempt(held_by(id, context));
  effect.loss = held ? erasing(held->messages) : kUncounted;
  co_return only(effect);
}

}  // namespace

Plan plan(const UndeclareQueue& command, const Context& context) {
  const std::string name =
      command.name.substr(command.name.starts_with(topic::kQueue) ? topic::kQueue.size() : 0);
  const setup::Id id{setup::Kind::queue, command.tenant, name};
  const setup::Definition present = co_await definition_of(id, command.name, context);
  const QueueDetail found = co_await context.ask(PeekQueue{id.tenant, id.name, 1, UINT64_MAX});
  Differences plan{{effect_of({id, present, {}})}};
  if (found.queue.empty()) {
    plan.differences.back().loss = kUncounted;
  } else if (found.consumers.empty()) {
    plan.differences.back().loss = erasing(found.queue[0].waiting + found.queue[0].claimed);
  } else {
    plan.notes.emplace_back("its members keep its messages, as a shared group");
  }
  co_return plan;
}

Plan plan(const PurgeQueue& command, const Context& context) {
  const QueueDetail found =
      co_await checked_queue({command.tenant, command.name, 1, UINT64_MAX}, context);
  Difference effect{"queue", command.tenant, command.name, "purge"};
  effect.loss = found.queue.empty() ? kUncounted : erasing(found.queue[0].waiting);
  co_return only(effect);
}

Plan plan(const Requeue& command, const Context& context) {
  Differences plan{{{"queue", command.tenant, command.name, "requeue"}}};
  if (!context.is_dry_run()) co_return plan;
  const QueueDetail found =
      co_await checked_queue({command.tenant, command.name, 1, UINT64_MAX}, context);
  for (const QueueInfo& one : found.queue) {
    if (one.waiting == 0) continue;
    plan.notes.push_back("the dead letters among its " + count_text(one.waiting, "message") +
                         " move back");
  }
  co_return plan;
}

Plan plan(const OneMessage& command, const Context& context) {
  Difference effect{
      "queue", command.tenant, command.name,
      descriptor_of(context.command).name + (" message " + std::to_string(command.number)) + " of"};
  if (!context.is_dry_run()) co_return only(effect);
  const QueueDetail found =
      co_await checked_queue({command.tenant, command.name, 1, command.number}, context);
  const auto has_it = [&command](const std::vector<QueuedMessage>& rows) {
    return !rows.empty() && rows.front().seq == command.number;
  };
  if (has_it(found.held)) effect.loss = "disconnects the worker that holds it";
  if (!found.queue.empty() && !has_it(found.held) && !has_it(found.messages))
    co_return Error{"the queue " + config::quoted(command.name) +
                    " has no message of this number; `peek` lists them"};
  co_return only(effect);
}

Plan plan(const PurgeStream& command, const Context& context) {
  return plan_erasing_stream(command, false, context);
}

Plan plan(const DeleteStream& command, const Context& context) {
  return plan_erasing_stream(command, true, context);
}

Plan plan(const SinkCommand& command, const Context&) {
  if (command.action != "skip") co_return {};
  co_return only({"sink", {}, command.name, "skip the blocking message of"});
}

}  // namespace skald::admin
