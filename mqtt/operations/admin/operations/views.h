// Formats the cluster's status (ClusterStatus) as aligned tables, with names instead of ids. Pure
// functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/rows.h"
#include "mqtt/operations/admin/operations/units.h"

namespace skald::admin {

using Rows = std::vector<std::vector<std::string>>;

std::string status_text(const ClusterStatus& status);
std::string nodes_text(const ClusterStatus& status);
std::string ranges_text(const ClusterStatus& status);

/// Escapes untrusted text for a table cell; "-" if it is empty.
std::string or_dash(const std::string& text);
/// Formats the rows as a table, with numbers aligned to the right. The first row holds the column
/// titles.
std::string table(const Rows& rows);
/// Returns a table's footer, which tells the operator if rows are missing.
std::string below(const Scope& scope, const ClusterStatus& status, bool more);
/// Returns `claim`, which says that there is nothing, only if all nodes have answered.
std::string absence(const char* claim, const Scope& scope);
/// Like below(), but also warns that sessions are missing if an inbox range has no leader.
std::string below_sessions(const Scope& scope, const ClusterStatus& status, bool more);
std::string messages_table(const std::vector<QueuedMessage>& messages);
/// The escaped beginning of a payload whose whole size is `bytes`.
std::string payload_text(const std::string& payload, std::uint64_t bytes);
/// True for UTF-8 whose only control characters are among `allowed`.
bool is_plain_text(std::string_view text, std::string_view allowed);
/// Appends the columns of a queued or retained message.
template <class Row>
void add_message(const Row& one, std::vector<std::string>& row) {
  row.push_back(config::escaped(one.topic));
  row.push_back(std::to_string(one.qos));
  row.push_back(size_text(one.bytes));
  row.push_back(time_text(one.received_ms));
  row.push_back(one.expires_ms == 0 ? "-" : time_text(one.expires_ms));
  row.push_back(payload_text(one.payload, one.bytes));
}

/// Finds a node by its name, its address, or a prefix of its id.
Result<NodeId> find_node(const ClusterStatus& status, std::string_view word);

/// Finds a range by a prefix of its id.
Result<RangeInfo> find_range(const ClusterStatus& status, std::string_view word);

/// Returns the leaderless ranges that have too few reachable voters to elect a leader.
std::vector<RangeInfo> ranges_without_quorum(const ClusterStatus& status);
/// Clears each leader that is silent or has lost its quorum. Only voters notice that by themselves.
void drop_lost_leaders(ClusterStatus& status);
/// True if a range has just lost its quorum, but still reports a leader. ranges_without_quorum()
/// does not list such a range yet.
bool is_losing_quorum(const ClusterStatus& status);

/// The node's name, or its id if that is all that is known.
std::string name_of(const ClusterStatus& status, NodeId node);
/// Their names, sorted; "-" if there are none.
std::string names_of(const ClusterStatus& status, const std::vector<NodeId>& nodes);

/// Returns "REASON: REMOTE TEXT", or the one that is not empty, escaped.
std::string with_remote_text(const std::string& reason, const std::string& remote_text);

}  // namespace skald::admin
