// Handles queries and commands that operators and the monitor send to a store. Runs on the store's
// thread.
#pragma once

#include <functional>
#include <string>

#include "actors/messages/admin.h"
#include "actors/state/node_state.h"
#include "mqtt/admin/operations/ranges.h"
#include "mqtt/admin/stats.h"
#include "mqtt/stores/service.h"

namespace skald::actors {

/// Lists, in key order, all known ranges of the service's kind (dist, inbox or retain), including
/// those that have no replica on this node.
RangesInfo look_at_ranges(stores::Service& service, StatusWanted wanted);
/// Runs an operator's command to transfer a range's leadership, split a range, skip a log entry,
/// raise the level, or delete in bulk. `done` is called once, immediately or later.
void run_command(stores::Service& service, const NodeState& node, const admin::Question& command,
                 std::function<void(admin::Answer)> done);
/// Runs `skald ctl recover`.
admin::Answer recover_range(host::Store& store, const admin::RecoverRange& command,
                            const std::string& node_name);

// The following functions are defined in store_queries.cc.

/// Answers any question except admin::CopyRange (store_backup.h).
admin::Part query_store(host::Store& store, const std::string& node_name, const PartWanted& wanted);
/// Finds the offline session whose subscription the command changes. Looks only in ranges that this
/// node leads.
std::optional<broker::AwaySession> find_away(host::Store& store, const admin::Question& command);
/// The streams for the metrics. Listing them visits each partition, so the list is used for a
/// millisecond for each, up to kPartitionsMax.
struct StreamList {
  static constexpr std::uint64_t kPartitionsMax = 15'000;
  std::shared_ptr<const std::vector<admin::StreamInfo>> rows;
  std::uint64_t until_ms = 0;
};
/// Builds the store's report for the monitor. The store actor adds its own stats afterwards.
StoreReport report_of(stores::Service& service, ReportWanted wanted, StreamList& streams);

}  // namespace skald::actors
