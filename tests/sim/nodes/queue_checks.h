// Checks the queues of shared groups (mqtt/state/queue/) in the replicas of all running nodes. Each
// check returns a description of the problem, or an empty string.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "mqtt/state/queue/queue.h"
#include "tests/sim/nodes/mqtt_client.h"

namespace skald::sim {

/// Returns the queues in the node's replicas. The pointers are valid until the next scheduler
/// event.
std::vector<const queue::Queue*> queues_of(const MqttNode& node);

/// Checks that each appended message is waiting, is assigned to exactly one consumer, or is counted
/// as settled or dropped. This must hold at all times.
std::string miscount_of_queues(const MqttCluster& cluster);

/// Checks the queues when no work is pending:
/// * No message is claimed, and none waits while a member is connected.
/// * Each consumer belongs to one of `connections`, and each member has its subscription.
/// * Each queue has its route. Deleted queues have left no routes or records.
std::string left_in_queues(const MqttCluster& cluster,
                           std::span<const std::unique_ptr<MqttConnection>> connections);

}  // namespace skald::sim
