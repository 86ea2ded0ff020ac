// Publishes the wills that are due in the inbox ranges that this node leads, each in the name of
// its session. Rights are checked again.
//
// A part of the loop's broker. A will stays in its range as an intent until its receivers have it.
#pragma once

#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/publishing/ingress.h"

namespace skald::broker {

class Wills {
 public:
  /// All arguments must outlive this object.
  Wills(LoopState& loop, const TenantLimits& limits, Ingress& ingress)
      : loop_(loop), limits_(limits), ingress_(ingress) {}

  /// Requires: the node has its serve lease (lease_barrier.h).
  void publish(RangeId range, const inbox::PublishWill& will);

 private:
  LoopState& loop_;
  const TenantLimits& limits_;
  Ingress& ingress_;
};

}  // namespace skald::broker
