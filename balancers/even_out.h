// The part of ReplicaCnt that moves voters from the fullest store to the emptiest (P10).
//
// Pure. One replica moves at a time in the whole cluster. A move either narrows a difference of
// more than `max_difference` replicas, or reverses a difference of just that many and narrows that
// of the bytes by a margin. So the sum of squares falls, first of counts and then of bytes, and the
// moves end. No move crowds a zone, or goes to a store that is drained, unwilling or short of room.
// A store that is running out of room gives up replicas first, whatever the counts.
#pragma once

#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

/// Adds the best move, if there is one. Waits while a range changes or has no leader, and while a
/// node starts or a voter is silent.
void begin_move(const View& view, std::vector<Command>& commands);

/// Adds the move that a learner of `range` is catching up for, and returns true; false if no such
/// move helps any more. Nobody remembers a move, so it outlasts timeouts and changes of leader.
bool continue_move(const View& view, const range::Descriptor& range,
                   std::vector<Command>& commands);

}  // namespace skald::balancers
