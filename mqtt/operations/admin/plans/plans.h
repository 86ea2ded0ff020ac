// The plans of commands (docs/internals/plans.md), by the file that has them. Making one looks
// things up, and changes nothing. It fails if the command would be refused.
#pragma once

#include "mqtt/operations/admin/context.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"

namespace skald::admin {

using Plan = Async<Differences>;

/// Requires: the command's Descriptor::planned_by is `planning`, and it has passed prepare().
Plan make_plan(const Context& context);
inline Differences only(Difference effect) { return {{std::move(effect)}}; }

// client_plans.cc
/// For a command of Handler::records, whose effects follow from its changes of the records.
Plan with_losses(Differences plan, const Context& context);
Plan plan(const Disconnect& command, const Context& context);
Plan plan(const EndSession& command, const Context& context);
Plan plan(const Kick& command, const Context& context);
Plan plan(const SubscribeClient& command, const Context& context);
Plan plan(const UnsubscribeClient& command, const Context& context);
Plan plan(const SetLimit& command, const Context& context);
Plan plan(const TestLogin& command, const Context& context);

// message_plans.cc
Plan plan(const Publish& command, const Context& context);
Plan plan(const PublishBatch& command, const Context& context);
Plan plan(const SendMessage& command, const Context& context);
Plan plan(const SendToMany& command, const Context& context);
Plan plan(const CancelMessage& command, const Context& context);
Plan plan(const CancelForAll& command, const Context& context);

// queue_plans.cc
Plan plan(const UndeclareQueue& command, const Context& context);
Plan plan(const PurgeQueue& command, const Context& context);
Plan plan(const Requeue& command, const Context& context);
Plan plan(const OneMessage& command, const Context& context);
Plan plan(const PurgeStream& command, const Context& context);
Plan plan(const DeleteStream& command, const Context& context);
Plan plan(const SinkCommand& command, const Context& context);

// reload_plan.cc
Plan plan(const ReloadFiles& command, const Context& context);

// node_plans.cc
/// Gives LevelMayRise, or the answer to a command that raises nothing.
Async<Answer> judge_level(const RaiseLevel& command, const Context& context);
Plan plan(const MuteProblem& command, const Context& context);
Plan plan(const UnmuteProblem& command, const Context& context);
Plan plan(const SetLogLevel& command, const Context& context);
Plan plan(const DrainNode& command, const Context& context);
Plan plan(const RemoveNode& command, const Context& context);
Plan plan(const RaiseLevel& command, const Context& context);
Plan plan(const Scrub& command, const Context& context);
Plan plan(const ConfirmSalvage& command, const Context& context);
Plan plan(const TransferLeader& command, const Context& context);
Plan plan(const SplitRange& command, const Context& context);
Plan plan(const RecoverRange& command, const Context& context);
Plan plan(const SkipEntry& command, const Context& context);
Plan plan(const SwitchBalancer& command, const Context& context);
Plan plan(const TuneBalancer& command, const Context& context);

}  // namespace skald::admin
