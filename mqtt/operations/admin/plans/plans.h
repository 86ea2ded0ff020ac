// The plan of each command that a Planning makes (planning.h), by the file that has it.
#pragma once

#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/planning.h"

namespace skald::admin {

// client_plans.cc
void plan(const Disconnect& command, const Planning& planning);
void plan(const EndSession& command, const Planning& planning);
void plan(const Kick& command, const Planning& planning);
void plan(const SubscribeClient& command, const Planning& planning);
void plan(const UnsubscribeClient& command, const Planning& planning);
void plan(const SetLimit& command, const Planning& planning);
void plan(const TestLogin& command, const Planning& planning);

// message_plans.cc
void plan(const Publish& command, const Planning& planning);
void plan(const PublishBatch& command, const Planning& planning);
void plan(const SendMessage& command, const Planning& planning);
void plan(const SendToMany& command, const Planning& planning);
void plan(const CancelMessage& command, const Planning& planning);
void plan(const CancelForAll& command, const Planning& planning);

// queue_plans.cc
void plan(const DeclareQueue& command, const Planning& planning);
void plan(const UndeclareQueue& command, const Planning& planning);
void plan(const PurgeQueue& command, const Planning& planning);
void plan(const Requeue& command, const Planning& planning);
void plan(const OneMessage& command, const Planning& planning);
void plan(const AddStream& command, const Planning& planning);
void plan(const SetStream& command, const Planning& planning);
void plan(const PurgeStream& command, const Planning& planning);
void plan(const DeleteStream& command, const Planning& planning);
void plan(const SinkCommand& command, const Planning& planning);

// node_plans.cc
void plan(const MuteProblem& command, const Planning& planning);
void plan(const UnmuteProblem& command, const Planning& planning);
void plan(const ReloadFiles& command, const Planning& planning);
void plan(const SetLogLevel& command, const Planning& planning);
void plan(const DrainNode& command, const Planning& planning);
void plan(const RemoveNode& command, const Planning& planning);
void plan(const RaiseLevel& command, const Planning& planning);
void plan(const Scrub& command, const Planning& planning);
void plan(const ConfirmSalvage& command, const Planning& planning);
void plan(const TransferLeader& command, const Planning& planning);
void plan(const SplitRange& command, const Planning& planning);
void plan(const RecoverRange& command, const Planning& planning);
void plan(const SkipEntry& command, const Planning& planning);
void plan(const SwitchBalancer& command, const Planning& planning);
void plan(const TuneBalancer& command, const Planning& planning);

}  // namespace skald::admin
