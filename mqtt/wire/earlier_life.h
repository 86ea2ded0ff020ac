// The answer of a node that starts to the lanes that still lead to its earlier life (lane.h).
//
// After a crash a service manager starts the node again at once. So it is not silent, but has no
// loops until it has read its stores. Without this answer, publishers on other nodes would wait
// until the earlier life times out.
#pragma once

#include "mqtt/wire/lane.h"

namespace skald::wire {

/// Ends the lane: it names a later life, as LaneReceiver::answer() does. Requires: this node has
/// not begun a life since it started.
inline LaneAck life_is_over(const LaneBatch& batch) {
  return {batch.from, {batch.to.node, LifeNumber{batch.to.number.value + 1}}, batch.lane, 0, false};
}

}  // namespace skald::wire
