// Lists all declared queues and streams of the cluster, for run_set_up().
#pragma once

#include "mqtt/operations/admin/blocking_calls.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/setup/plan.h"

namespace skald::admin {

struct Queues;
struct Streams;

struct Declared {
  setup::Definitions definitions;  ///< with the queues of sinks
  std::map<setup::Id, setup::Held> held;
  std::uint32_t level = 0;  ///< of the cluster
};

/// Calls `visit` with the name and route of each of the tenant's declared queues and streams.
void for_each_declared(
    const dispatch::ReceiverTries& tries, std::string_view tenant,
    const std::function<void(std::string_view, const dist::QueueReceiver&)>& visit);
/// Blocks while it asks the ranges. Fails if one that has a route is missing from their answers.
/// With `only_of_sinks`, it asks only for the queues of sinks.
Result<Declared> list_declared(const Node& node, BlockingCalls& calls, bool only_of_sinks);
/// Counts the messages of the queue or stream `id`, from a page that lists it. Fails if its ranges
/// have not answered.
Result<setup::Held> held_by(const setup::Id& id, const Queues& list, std::uint32_t level);
Result<setup::Held> held_by(const setup::Id& id, const Streams& list, std::uint32_t level);

}  // namespace skald::admin
