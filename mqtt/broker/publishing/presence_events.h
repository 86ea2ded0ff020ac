// Publishes, in order, the presence events of the inbox ranges that this node leads. Reports each
// finished event to its range.
//
// A part of the loop's broker. Like wills, events wait for the serve lease (lease_barrier.h).
// Bound: each range limits a tenant's pending events by inbox::kMaxPresenceBytes.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/broker/publishing/ingress.h"

namespace skald::broker {

class PresenceEvents {
 public:
  /// All arguments must outlive this object.
  PresenceEvents(LoopState& loop, const LeaseBarrier& lease, Ingress& ingress)
      : loop_(loop), lease_(lease), ingress_(ingress) {}

  void add(RangeId range, const inbox::PresenceEvent& event);
  /// Call this every TimingWheel::kTickMs.
  void tick();

 private:
  struct Open {
    RangeId range;
    std::uint64_t number = 0;
    std::uint32_t publishes = 0;  // the number of this event's publishes that are still in progress
  };

  void publish(RangeId range, const inbox::PresenceEvent& event);

  LoopState& loop_;
  const LeaseBarrier& lease_;
  Ingress& ingress_;
  // Events that have not been published yet, ordered by event number.
  std::map<std::pair<std::uint64_t, RangeId>, inbox::PresenceEvent> waiting_;
  // For each tenant, the events that are published but not yet reported as done. Pending publishes
  // hold pointers into the elements.
  std::map<std::string, std::deque<Open>> open_;
};

}  // namespace skald::broker
