// How many more nodes may fail before a range loses its quorum. Pure.
#pragma once

#include <cstdint>
#include <set>

#include "balancers/node_removal.h"

namespace skald::cluster {

/// Of the worst range, when only `able` can vote. Below 0: it has no quorum now. While members
/// change, both majorities count (Raft 6).
std::int64_t margin_of(const balancers::Ranges& ranges, const std::set<range::StoreId>& able);

}  // namespace skald::cluster
