// Reads declared queues and streams from their ranges.
#pragma once

#include "mqtt/operations/admin/context.h"
#include "mqtt/operations/admin/declared_calls.h"

namespace skald::admin {

struct Declared {
  setup::Definitions definitions;  ///< with the queues of sinks
  std::map<setup::Id, setup::Held> held;
  std::uint32_t level = 0;  ///< of the cluster
};

/// Calls `visit` with the name and route of each of the tenant's declared queues and streams.
void for_each_declared(
    const dispatch::ReceiverTries& tries, std::string_view tenant,
    const std::function<void(std::string_view, const dist::QueueReceiver&)>& visit);
/// True if this node has a route to the queue or stream.
bool is_routed(const setup::Id& id, const Node& node);

/// Fails if one that has a route is missing from the answers of the ranges. With `only_of_sinks`,
/// it asks only for the queues of sinks.
Async<Declared> list_declared(bool only_of_sinks, const Context& context);
Async<Described> describe(const setup::Id& id, const Context& context);
/// Counts the messages of a queue or stream. Fails if its ranges have not answered.
Async<setup::Held> held_by(const setup::Id& id, const Context& context);

}  // namespace skald::admin
