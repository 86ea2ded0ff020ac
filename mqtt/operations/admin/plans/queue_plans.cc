// The plans of commands about one queue or stream. A change of its definition is the same
// setup::Step as in `apply`.
#include "mqtt/operations/admin/declared_lists.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/set_up_commands.h"
#include "mqtt/state/queue/names.h"

namespace skald::admin {
namespace {

constexpr Executor kLoop{Executor::loop, 0};
constexpr const char* kUncounted = "erases its messages, which were not counted";

/// Lets the first loop check the command, and then looks up the present definition.
void with_definition(const setup::Id& id, const Planning& planning,
                     std::function<void(setup::State)> then) {
  planning.check_by(kLoop, [id, planning, then](const Done&) {
    planning.ask<DefinitionList>(kLoop, DescribeDeclared{id}, [then](const DefinitionList& list) {
      setup::State found;
      for (const DefinitionInfo& one : list.definitions) {
        found.emplace();
        for (const KeyValue& key : one.keys) found->emplace(key.name, key.value);
      }
      then(std::move(found));
    });
  });
}

setup::Definition definition_in(config::Options alone) {
  return std::move(config::definitions_of(std::move(alone)).begin()->second);
}

void plan_step(const setup::Step& step, const Planning& planning) {
  if (!step.changes()) return planning.done(Differences{});
  constexpr setup::Held kFull{1, UINT64_MAX, UINT32_MAX};
  const bool may_lose = step.before && (!setup::loss_of(step, kFull).empty() ||
                                        config::text_in(*step.before, "filter") !=
                                            config::text_in(*step.after, "filter"));
  if (!may_lose) return planning.has(effect_of(step));
  // Tenants ask for this, so it must not wait for the thread of `apply`, nor make that wait.
  const auto judge = [step, planning](const auto& list) {
    Differences plan{{effect_of(step)}};
    const Result<setup::Held> held = held_by(step.id, list, planning.node.level());
    // A confirmed command does not depend on its trial.
    if (!held)
      return planning.command.consent.yes ? planning.done(plan) : planning.done(held.error());
    plan.differences.back().loss = setup::loss_of(step, *held);
    plan.needs_yes = !plan.differences.back().loss.empty();
    TryOnTraffic tried;
    tried.add(step.id, step.before, step.after);
    planning.trying(std::move(tried)).done(std::move(plan));
  };
  step.id.kind == setup::Kind::queue
      ? planning.look_up(ListQueues{step.id.tenant, step.id.name, {}, {}, 1}, judge)
      : planning.look_up(ListStreams{step.id.tenant, step.id.name, {}, {}, 1}, judge);
}

Error lacking(const char* kind, const std::string& name) {
  return {std::string("there is no ") + kind + " " + config::quoted(name) + "; `" + kind +
          "s` lists them"};
}

/// Calls `then` with the queue, or with none if no leader lists it. A dry run then ends, unless the
/// queue `exists`, or a node has not answered.
void with_queue(const PeekQueue& peek, bool exists, const Planning& planning,
                std::function<void(const QueueDetail&)> then) {
  planning.look_up(peek, [peek, exists, planning, then](const QueueDetail& found) {
    if (found.queue.empty() && found.scope.silent.empty() && !exists && planning.is_dry_run())
      return planning.done(lacking("queue", peek.name));
    then(found);
  });
}

bool is_declared(const std::string& tenant, const std::string& name, const Node& node) {
  return node.receivers().routes.find(tenant, queue::alias_of(name)) != nullptr;
}

void with_checked_queue(const PeekQueue& peek, const Planning& planning,
                        std::function<void(const QueueDetail&)> then) {
  planning.check_by(kLoop, [peek, planning, then](const Done&) {
    with_queue(peek, is_declared(peek.tenant, peek.name, planning.node), planning, then);
  });
}

std::string erasing(std::uint64_t count) {
  return count == 0 ? "" : "erases " + count_text(count, "message");
}

void plan_erasing_stream(const OneStream& command, bool deletes, const Planning& planning) {
  const setup::Id id{setup::Kind::stream, command.tenant, command.name};
  with_definition(id, planning, [id, deletes, planning](const setup::State& present) {
    if (!present) return planning.done(lacking("stream", id.name));
    Difference effect =
        deletes ? effect_of({id, present, {}}) : Difference{"stream", id.tenant, id.name, "purge"};
    planning.look_up(ListStreams{id.tenant, id.name, {}, {}, 1},
                     [id, effect, planning](const Streams& all) mutable {
                       const bool is_listed =
                           !all.streams.empty() && all.streams.front().name == id.name &&
                           all.streams.front().parts.size() == all.streams.front().partitions;
                       effect.loss = is_listed ? erasing(all.streams.front().messages) : kUncounted;
                       planning.has(std::move(effect));
                     });
  });
}

}  // namespace

void plan(const DeclareQueue& command, const Planning& planning) {
  const setup::Id id{setup::Kind::queue, command.tenant, command.name};
  with_definition(id, planning, [id, command, planning](const setup::State& present) {
    config::Options alone;
    alone.queues.push_back(options_of(command));
    if (present && command.filter.empty())
      alone.queues.back().filter = config::text_in(*present, "filter");
    plan_step({id, present, definition_in(std::move(alone))}, planning);
  });
}

void plan(const UndeclareQueue& command, const Planning& planning) {
  const std::string name =
      command.name.substr(command.name.starts_with(topic::kQueue) ? topic::kQueue.size() : 0);
  const setup::Id id{setup::Kind::queue, command.tenant, name};
  with_definition(id, planning, [id, command, planning](const setup::State& present) {
    if (!present) return planning.done(lacking("queue", command.name));
    with_queue({id.tenant, id.name, 1, UINT64_MAX}, true, planning,
               [id, present, planning](const QueueDetail& found) {
                 Differences plan{{effect_of({id, present, {}})}};
                 if (found.queue.empty()) {
                   plan.differences.back().loss = kUncounted;
                 } else if (found.consumers.empty()) {
                   plan.differences.back().loss =
                       erasing(found.queue[0].waiting + found.queue[0].claimed);
                 } else {
                   plan.notes.emplace_back("its members keep its messages, as a shared group");
                 }
                 planning.done(std::move(plan));
               });
  });
}

void plan(const PurgeQueue& command, const Planning& planning) {
  with_checked_queue(
      {command.tenant, command.name, 1, UINT64_MAX}, planning,
      [command, planning](const QueueDetail& found) {
        planning.has({"queue",
                      command.tenant,
                      command.name,
                      "purge",
                      {},
                      found.queue.empty() ? kUncounted : erasing(found.queue[0].waiting)});
      });
}

void plan(const Requeue& command, const Planning& planning) {
  const Difference effect{"queue", command.tenant, command.name, "requeue"};
  if (!planning.is_dry_run()) return planning.has(effect);
  with_checked_queue({command.tenant, command.name, 1, UINT64_MAX}, planning,
                     [effect, planning](const QueueDetail& found) {
                       Differences plan{{effect}};
                       for (const QueueInfo& one : found.queue) {
                         if (one.waiting == 0) continue;
                         plan.notes.push_back("the dead letters among its " +
                                              count_text(one.waiting, "message") + " move back");
                       }
                       planning.done(std::move(plan));
                     });
}

void plan(const OneMessage& command, const Planning& planning) {
  const Difference effect{"queue", command.tenant, command.name,
                          descriptor_of(planning.command).name +
                              (" message " + std::to_string(command.number)) + " of"};
  if (!planning.is_dry_run()) return planning.has(effect);
  with_checked_queue(
      {command.tenant, command.name, 1, command.number}, planning,
      [command, effect, planning](const QueueDetail& found) {
        const auto has_it = [&command](const std::vector<QueuedMessage>& rows) {
          return !rows.empty() && rows.front().seq == command.number;
        };
        Differences plan{{effect}};
        if (has_it(found.held))
          plan.differences.back().loss = "disconnects the worker that holds it";
        if (!found.queue.empty() && !has_it(found.held) && !has_it(found.messages))
          return planning.done(Error{"the queue " + config::quoted(command.name) +
                                     " has no message of this number; `peek` lists them"});
        planning.done(std::move(plan));
      });
}

void plan(const AddStream& command, const Planning& planning) {
  const setup::Id id{setup::Kind::stream, command.tenant, command.name};
  with_definition(id, planning, [id, command, planning](const setup::State& present) {
    config::Options alone;
    alone.streams.push_back(command.options());
    const setup::Definition wanted = setup::completed(id, definition_in(std::move(alone)), present);
    if (present && *present != wanted && planning.is_dry_run())
      return planning.done(Error{"the " + id.title() + " exists with other settings"});
    plan_step({id, present, present.value_or(wanted)}, planning);
  });
}

void plan(const SetStream& command, const Planning& planning) {
  const setup::Id id{setup::Kind::stream, command.tenant, command.name};
  with_definition(id, planning, [id, command, planning](const setup::State& present) {
    if (!present) return planning.done(lacking("stream", id.name));
    config::Options alone = config::options_with(id, *present);
    config::StreamOptions& one = alone.streams.front();
    const stream::Change change = *command.change();
    one.max_bytes = change.max_bytes.value_or(one.max_bytes);
    one.max_age_s = change.max_age_s.value_or(one.max_age_s);
    one.replay_rate = change.replay_rate.value_or(one.replay_rate);
    if (!change.filter.empty()) one.filter = change.filter;
    plan_step({id, present, definition_in(std::move(alone))}, planning);
  });
}

void plan(const PurgeStream& command, const Planning& planning) {
  plan_erasing_stream(command, false, planning);
}

void plan(const DeleteStream& command, const Planning& planning) {
  plan_erasing_stream(command, true, planning);
}

void plan(const SinkCommand& command, const Planning& planning) {
  if (command.action != "skip") return planning.done(Differences{});
  planning.has({"sink", {}, command.name, "skip the blocking message of"});
}

}  // namespace skald::admin
