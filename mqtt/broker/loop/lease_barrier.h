// Holds back a loop's input while its node has no serve lease, because its routes may then be stale
// (docs/internals/design.md section 4).
//
// Clients: all packets except pings wait. Otherwise a publish could miss a subscription that this
// node has not heard of yet. A node that was only paused regains its lease within a few ticks. If
// the lease is not renewed, the node disconnects its clients so that they try another node:
// connecting clients after kRefuseClientsMs, and all others after kSendClientsAwayMs.
//
// Wills: they wait until the lease is back, because with stale routes they could miss subscribers.
// If the node's liveness epoch ends first, no will is lost: the inbox ranges still list the wills
// as pending, and issue them again. Those lists also bound the number of wills held here.
//
// Frames from other nodes: while this process was paused, its clients may have moved to other
// nodes. The loop must learn that from the inbox store before it delivers the frames that have
// piled up. Frames wait at most kHoldFramesMs, because they hold up publishers on all nodes. The
// senders' flow control bounds their number.
//
// A part of the loop's broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "mqtt/broker/interface/node.h"
#include "mqtt/broker/wire/delivery_channel.h"

namespace skald::broker {

class LeaseBarrier {
 public:
  /// The key (intent number, range) sorts the wills in the order in which they became due.
  using Wills = std::map<std::pair<std::uint64_t, RangeId>, inbox::PublishWill>;

  explicit LeaseBarrier(const Shared& node, std::uint32_t time_scale = 1)
      : node_(node), time_scale_(time_scale) {}

  /// Makes clients and wills wait, even with a lease, while routes to queues are still being
  /// created (DeclaredQueues). Otherwise publishes would miss those queues.
  void set_lacks_routes(bool lacks) { lacks_routes_ = lacks; }
  bool may_act() const { return !lacks_routes_ && node_.leases().may_act(); }
  bool serves_clients() const;
  /// True if clients that wait for their CONNACK must be closed.
  bool refuses_clients() const;
  /// True if connected clients must be closed in this tick.
  bool sends_clients_away() const;

  /// Returns true if the input has to wait. The barrier then keeps a copy.
  bool hold(const wire::LoopFrame& frame);
  bool hold(RangeId range, const inbox::PublishWill& will);

  /// Call this every TimingWheel::kTickMs.
  void tick();
  /// These two remove and return the held input, in order. They return nothing while it must still
  /// wait.
  std::vector<wire::LoopFrame> take_frames();
  Wills take_wills();

  std::size_t frames() const { return frames_.size(); }
  std::size_t wills() const { return wills_.size(); }

 private:
  bool frames_wait() const;

  const Shared& node_;
  const std::uint32_t time_scale_;
  // How long the node has been without a lease. It advances with each tick, so a pause of the
  // process does not count.
  mqtt::TimeMs lapsed_ms_ = 0;
  std::vector<wire::LoopFrame> frames_;
  Wills wills_;
  bool lacks_routes_ = false;
};

}  // namespace skald::broker
