#include "mqtt/broker/loop/lease_barrier.h"

#include <memory>
#include <string>
#include <variant>

#include "kv/timing.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/loop/timing_wheel.h"

namespace skald::broker {

bool LeaseBarrier::serves_clients() const {
  return may_act() || !SKALD_GUARD(Guard::kClientsLeased);
}

bool LeaseBarrier::refuses_clients() const {
  return lapsed_ms_ >= timing::kRefuseClientsMs * time_scale_ &&
         SKALD_GUARD(Guard::kUnleasedRefuses);
}

bool LeaseBarrier::sends_clients_away() const {
  return lapsed_ms_ > 0 && lapsed_ms_ % (timing::kSendClientsAwayMs * time_scale_) == 0 &&
         SKALD_GUARD(Guard::kUnleasedSendsAway);
}

bool LeaseBarrier::frames_wait() const {
  return lapsed_ms_ < timing::kHoldFramesMs * time_scale_ && !may_act() &&
         SKALD_GUARD(Guard::kFramesLeased);
}

bool LeaseBarrier::hold(const wire::LoopFrame& frame) {
  if (frames_.empty() && !frames_wait()) return false;
  auto* batch = std::get_if<wire::DeliveryBatch>(&frames_.emplace_back(frame));
  if (batch != nullptr && !batch->held) {  // copy the items out of the receive buffer
    batch->held = std::make_shared<const std::string>(batch->items);
    batch->items = *batch->held;
  }
  return true;
}

bool LeaseBarrier::hold(RangeId range, const inbox::PublishWill& will) {
  if ((wills_.empty() && may_act()) || !SKALD_GUARD(Guard::kWillLeased)) return false;
  wills_.try_emplace({will.intent, range}, will);
  return true;
}

/// Measures the time without a lease; if it grows too long, clients are disconnected. Time spent
/// waiting for routes to queues is not counted, because clients would have to wait on any other
/// node, too.
void LeaseBarrier::tick() {
  lapsed_ms_ = node_.leases().may_act() ? 0 : lapsed_ms_ + TimingWheel::kTickMs;
}

std::vector<wire::LoopFrame> LeaseBarrier::take_frames() {
  if (frames_.empty() || frames_wait()) return {};
  return std::exchange(frames_, {});
}

LeaseBarrier::Wills LeaseBarrier::take_wills() {
  if (wills_.empty() || !may_act()) return {};
  return std::exchange(wills_, {});
}

}  // namespace skald::broker
