// Publishes the wills that are due in the inbox ranges that this node leads, each in the name of
// its session. Rights are checked again, and those of a database are read again. A will that
// must wait goes back to its range (mqtt/node/stores/waiting_wills.h).
//
// A stop can make very many wills due at once. The range would repeat those that the stop cuts off,
// and their receivers remember too few publishers to notice that. So a loop that stops publishes
// few at a time, and soon begins no more. The others are published after the start.
//
// A part of the loop's broker. A will stays in its range as an intent until its receivers have it.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "mqtt/broker/connections/evacuation.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/publishing/ingress.h"

namespace skald::broker {

class Wills {
 public:
  /// All arguments must outlive this object.
  Wills(LoopState& loop, const TenantLimits& limits, const Evacuation& evacuation, Ingress& ingress)
      : loop_(loop), limits_(limits), evacuation_(evacuation), ingress_(ingress) {}

  /// Requires: the node has its serve lease (lease_barrier.h).
  void publish(RangeId range, const inbox::PublishWill& will);
  /// Goes on with the wills that wait during a stop. Call this in each round.
  void round();
  /// The number of wills that are on the way to their receivers.
  std::size_t size() const { return open_; }

 private:
  void submit(RangeId range, const inbox::PublishWill& will);
  bool has_right(const auth::IdentityRef& who, const inbox::PublishWill& will);
  void send(RangeId range, const inbox::PublishWill& will, bool is_allowed);

  LoopState& loop_;
  const TenantLimits& limits_;
  const Evacuation& evacuation_;
  Ingress& ingress_;
  std::size_t open_ = 0;
  std::deque<std::pair<RangeId, inbox::PublishWill>> waiting_;  // only during a stop
};

}  // namespace skald::broker
