#include "mqtt/broker/linger.h"

#include <algorithm>
#include <utility>

namespace skald::broker {

namespace {

// The setting `cluster.time_scale` does not apply to these times. They only trade latency for CPU,
// and no protocol depends on them.
constexpr std::uint64_t kPeriodUs = 1750;
constexpr std::uint64_t kReplicatedPeriodUs = 3650;
constexpr std::uint64_t kReplicatedBusyPeriodUs = 7500;
constexpr std::uint64_t kLongestUs = 20'000;
constexpr std::uint32_t kFullPublishes = 128;
constexpr std::uint32_t kFullRequests = 512;
constexpr std::uint32_t kBusyBatch = 6;
constexpr std::uint32_t kStormBatch = 16;
constexpr std::uint64_t kStormUs = 50'000;
constexpr std::uint32_t kWaitsInVain = 8;
constexpr std::uint64_t kEagerUs = 500'000;

}  // namespace

/// The publishes may wait for half of the time that their client was silent. Subtract 1 ms
/// first, because the clock counts whole milliseconds.
void Linger::add_burst(std::uint64_t silent_ms) {
  ++bursts_;
  max_delay_us_ = std::min(max_delay_us_, (std::max<std::uint64_t>(silent_ms, 1) - 1) * 1000 / 2);
}

/// Returns the minimum interval between batches. After a busy batch, it grows with that batch's
/// round-trip time. After a small batch it stays short, because a longer wait would gather few
/// extra messages. A replicated commit costs three times as much as other batches, so it is worth a
/// longer wait.
std::uint64_t Linger::period_us() const {
  const bool is_replicated = !is_alone_ && (has_stored_ || requests_ > 0);
  const std::uint64_t least_us = is_replicated ? kReplicatedPeriodUs : kPeriodUs;
  const std::uint64_t trip_us = answered_us_ - sent_us_;
  if (requests_ > 0 && sent_us_ < storm_until_us_)
    return std::max({least_us, trip_us * 2, storm_trip_us_ * 2});
  if (requests_ > 0 && (!overlaps_ || sent_requests_ + sent_publishes_ < kBusyBatch)) return 0;
  if (requests_ == 0 && sent_publishes_ < kBusyBatch) return early_us_ + least_us;
  return early_us_ + std::max({least_us, requests_ > 0 ? trip_us * 2 : trip_us * 3 / 2,
                               is_replicated ? std::min(trip_us * 3, kReplicatedBusyPeriodUs) : 0});
}

/// Checks whether delaying the batch was useful. The delay was useless if no message arrived in its
/// second half. After kWaitsInVain useless delays in a row, delaying is switched off for kEagerUs.
void Linger::judge_wait(std::uint64_t now_us) {
  waits_in_vain_ = last_us_ - first_us_ < now_us - last_us_ ? waits_in_vain_ + 1 : 0;
  if (waits_in_vain_ < kWaitsInVain) return;
  waits_in_vain_ = 0;
  eager_until_us_ = now_us + kEagerUs;
}

/// In a storm, small or quick batches occur between the large ones, so the last batch alone is no
/// measure of the load.
void Linger::judge_storm(std::uint64_t now_us) {
  if (is_alone_ || !overlaps_ || sent_requests_ < kStormBatch) return;
  const std::uint64_t trip_us = std::min(std::min(answered_us_, now_us) - sent_us_, kLongestUs);
  storm_trip_us_ = ((sent_us_ < storm_until_us_ ? 3 * storm_trip_us_ : 0) + trip_us) / 4;
  storm_until_us_ = now_us + kStormUs;
}

Linger::Plan Linger::end_round(std::uint64_t now_us, bool is_answered) {
  if (is_answered) answered_us_ = std::min(answered_us_, now_us);
  overlaps_ |= requests_ > 0 && answered_us_ == kNever;
  const bool is_urgent = max_delay_us_ == 0;
  const std::uint32_t bursts = std::exchange(bursts_, 0);
  Plan plan;
  plan.is_awaited = requests_ > 0 || (is_urgent && bursts > 0);
  if (max_delay_us_ != kNever) {
    if (deadline_us_ == kNever) first_us_ = now_us;
    const std::uint64_t gap_us = (now_us - std::exchange(last_us_, now_us)) / std::max(bursts, 1U);
    gap_us_ = (3 * gap_us_ + std::min(gap_us, kReplicatedPeriodUs)) / 4;
    if (now_us < eager_until_us_) max_delay_us_ = 0;
    deadline_us_ = std::min(deadline_us_, now_us + std::exchange(max_delay_us_, kNever));
  }
  if (bursts > 0) plan.gap_us = gap_us_;
  if (deadline_us_ == kNever && requests_ + publishes_ == 0) return plan;
  const std::uint64_t turn_us = answered_us_ == kNever ? kNever : sent_us_ + period_us();
  const std::uint64_t due_us = std::min({deadline_us_, turn_us, sent_us_ + kLongestUs});
  const bool expects_more = requests_ > 0 || last_us_ + gap_us_ <= due_us;
  if (now_us < due_us && expects_more && requests_ < kFullRequests && publishes_ < kFullPublishes) {
    plan.wait_us = due_us - now_us;
    return plan;
  }
  early_us_ = !expects_more && due_us == turn_us && now_us < due_us ? due_us - now_us : 0;
  if (!is_urgent && deadline_us_ != kNever && now_us > first_us_) judge_wait(now_us);
  judge_storm(now_us);
  sent_us_ = now_us;
  sent_requests_ = std::exchange(requests_, 0);
  sent_publishes_ = std::exchange(publishes_, 0);
  has_stored_ = overlaps_ = false;
  answered_us_ = deadline_us_ = kNever;
  return plan;
}

}  // namespace skald::broker
