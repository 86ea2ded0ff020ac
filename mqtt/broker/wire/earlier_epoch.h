// Lets a restarting node answer batches that are still addressed to its previous liveness epoch
// (delivery_channel.h).
//
// After a crash, a service manager restarts the node at once. Other nodes see that it is alive, and
// keep waiting for its acks. But acks come from the loops, which start only after the stores are
// loaded. Without this early answer, publishers on other nodes would wait until the old epoch times
// out.
#pragma once

#include "mqtt/broker/wire/delivery_channel.h"

namespace skald::wire {

/// An ack that ends the channel by naming a later epoch, as DeliveryReceiver::answer() does.
/// Requires: this node has not begun an epoch since it started.
inline DeliveryAck epoch_is_over(const DeliveryBatch& batch) {
  return {
      batch.from, {batch.to.node, EpochNumber{batch.to.number.value + 1}}, batch.channel, 0, false};
}

}  // namespace skald::wire
