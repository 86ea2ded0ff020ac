// Lists the ranges of a store, and carries out the commands of operators there. Runs on the store's
// thread.
#pragma once

#include <functional>
#include <string>

#include "mqtt/node/stores/service.h"
#include "mqtt/operations/admin/messages.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin {

/// Lists, in key order, all known ranges of the service's kind (dist, inbox or retain), including
/// those that have no replica on this node.
RangesInfo look_at_ranges(stores::Service& service, StatusWanted wanted);
/// Runs an operator's command to transfer a range's leadership, split a range, skip a log entry,
/// raise the level, or delete in bulk. `done` is called once, immediately or later.
void run_command(stores::Service& service, const Node& node, const Question& command,
                 std::function<void(Answer)> done);
/// Runs `skald ctl recover`.
Answer recover_range(host::Store& store, const RecoverRange& command, const std::string& node_name);

}  // namespace skald::admin
