// RangeSplit: halves a range that is too busy or too large, so that another node can lead one half,
// and a new replica is copied in smaller pieces. It also keeps two ranges for each node, by halving
// the widest, so that there is enough to even out.
//
// A pure function. A busy range is split at the median key of its recent commands, a large range in
// the middle of its keys. Only the leader's node knows a range's keys, so only that node plans the
// split.
#pragma once

#include <cstdint>
#include <vector>

#include "balancers/view.h"
#include "kv/range/load.h"

namespace skald::balancers {

struct SplitLimits {
  range::SplitPolicy load;
  /// Splitting stops when a store has this many ranges, because each range adds heartbeat traffic.
  std::size_t ranges_max = 64;
};

std::vector<Command> range_split(const View& view, const SplitLimits& limits);

/// The command that splits an inbox range in the middle of its keys.
Command split_in_half(const range::Descriptor& range);

}  // namespace skald::balancers
