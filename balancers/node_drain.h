// NodeDrain: moves range leaderships away from a node that is being drained or has a slow disk.
//
// A pure function. All leaderships move at once, each to the live, undrained voter that leads the
// fewest ranges. A range without such a voter keeps its leader.
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

std::vector<Command> node_drain(const View& view);

}  // namespace skald::balancers
