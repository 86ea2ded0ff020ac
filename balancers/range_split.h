// RangeSplit: halves a range that is too busy or too large, so that another node can lead one half,
// and a new replica is copied in smaller pieces.
//
// A pure function. A busy range is cut where half of the recent commands were below, a large one in
// the middle of its keys. Only the node that leads a range knows its load, so only that one plans
// for it.
#pragma once

#include <cstdint>
#include <vector>

#include "balancers/view.h"
#include "kv/range/load.h"

namespace skald::balancers {

struct SplitLimits {
  range::SplitPolicy load;
  std::size_t ranges_max = 64;  ///< of one kind: each costs its nodes heartbeats
};

std::vector<Command> range_split(const View& view, const SplitLimits& limits);

/// The id of the range that begins when `range` is split. Each `boundary_ver` of a range is split
/// once at most, so its child has an id of its own, and a repeated command makes no second one.
RangeId child_of(RangeId range, std::uint64_t boundary_ver);

}  // namespace skald::balancers
