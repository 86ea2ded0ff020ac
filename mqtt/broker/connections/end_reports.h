// Tells operators of each connection that ends or is refused: in the log, in its client's story, in
// the list of problems, and in a trace.
//
// A part of the loop's broker.
#pragma once

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/broker/monitoring/stories.h"

namespace skald::broker {

class EndReports {
 public:
  EndReports(LoopState& loop, Connections& connections, const LeaseBarrier& lease,
             const Drain& drain, Stories& stories)
      : loop_(loop), connections_(connections), lease_(lease), drain_(drain), stories_(stories) {}

  /// Call this once for each connection, when its session has ended.
  void report(Connection& connection);

 private:
  void remember(const Connection& connection);

  LoopState& loop_;
  Connections& connections_;
  const LeaseBarrier& lease_;
  const Drain& drain_;
  Stories& stories_;
};

}  // namespace skald::broker
