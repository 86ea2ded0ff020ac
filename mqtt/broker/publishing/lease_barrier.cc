#include "mqtt/broker/publishing/lease_barrier.h"

#include <memory>
#include <string>
#include <variant>

#include "kv/timing.h"
#include "mqtt/broker/connections/timing_wheel.h"
#include "mqtt/broker/guards.h"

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
  if (batch != nullptr && !batch->held) {  // its items are a view of the received bytes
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

bool LeaseBarrier::hold(const session::SharedMessage& unplaced) {
  // The routes of this burst may be older than a lease that has only just come back.
  const bool is_stale = lapsed_ms_ > 0 || !may_act();
  if (!is_stale || !SKALD_GUARD(Guard::kSharedLeased)) return false;
  if (shared_bytes_ >= kSharedBytes) return false;
  shared_bytes_ += unplaced.publication->size_bytes();
  shared_.push_back(unplaced);
  return true;
}

void LeaseBarrier::tick() { lapsed_ms_ = may_act() ? 0 : lapsed_ms_ + TimingWheel::kTickMs; }

std::vector<wire::LoopFrame> LeaseBarrier::take_frames() {
  if (frames_.empty() || frames_wait()) return {};
  return std::exchange(frames_, {});
}

LeaseBarrier::Wills LeaseBarrier::take_wills() {
  if (wills_.empty() || !may_act()) return {};
  return std::exchange(wills_, {});
}

std::vector<session::SharedMessage> LeaseBarrier::take_shared() {
  if (lapsed_ms_ > 0) return {};
  shared_bytes_ = 0;
  return std::exchange(shared_, {});
}

}  // namespace skald::broker
