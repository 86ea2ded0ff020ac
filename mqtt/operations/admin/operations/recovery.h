// Chooses the copy from which to recover a range when most of its voters are permanently lost.
#pragma once

#include <vector>

#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin {

/// Picks the most up-to-date copy of each `lost` range by Raft's election rule (5.4.1); the lowest
/// node id breaks ties. So the result does not depend on which node is asked, or how often. Skips a
/// range if any of its copies has a leader. The dist range comes last: once it has a leader, a node
/// may learn that its liveness epoch has ended, and answers no command while it starts a new one.
std::vector<RecoverRange> copies_to_go_on(const std::vector<RangeInfo>& lost,
                                          const std::vector<CopyInfo>& copies);

}  // namespace skald::admin
