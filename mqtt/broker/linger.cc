#include "mqtt/broker/linger.h"

#include <algorithm>
#include <utility>

namespace skald::broker {

namespace {

// The setting `cluster.time_scale` does not apply to these times. They only trade latency for CPU,
// and no protocol depends on them.
constexpr std::uint64_t kPeriodUs = 1600;
constexpr std::uint64_t kLongestUs = 20'000;
constexpr std::uint32_t kFullBatch = 128;
constexpr std::uint32_t kBusyBatch = 6;
constexpr std::uint32_t kWaitsInVain = 8;
constexpr std::uint64_t kEagerUs = 500'000;

}  // namespace

/// The publishes may wait for a quarter of the time that their client was silent. Subtract 1 ms
/// first, because the clock counts whole milliseconds.
void Linger::add_burst(std::uint64_t silent_ms) {
  patience_us_ = std::min(patience_us_, (std::max<std::uint64_t>(silent_ms, 1) - 1) * 1000 / 4);
}

/// Returns the minimum interval between batches. After a large batch, it grows with that batch's
/// round-trip time. After a small batch it stays short, because a longer wait would gather few
/// extra messages.
std::uint64_t Linger::period_us() const {
  if (sent_publishes_ < kBusyBatch) return kPeriodUs;
  return std::max(kPeriodUs, (answered_us_ - sent_us_) * 3 / 2);
}

/// Checks whether delaying the batch was useful. The delay was useless if no message arrived in its
/// second half. After kWaitsInVain useless delays in a row, delaying is switched off for kEagerUs.
void Linger::judge_wait(std::uint64_t now_us) {
  waits_in_vain_ = last_us_ - first_us_ < now_us - last_us_ ? waits_in_vain_ + 1 : 0;
  if (waits_in_vain_ < kWaitsInVain) return;
  waits_in_vain_ = 0;
  eager_until_us_ = now_us + kEagerUs;
}

std::uint64_t Linger::end_round(std::uint64_t now_us, bool is_answered) {
  if (is_answered) answered_us_ = std::min(answered_us_, now_us);
  const bool is_urgent = patience_us_ == 0;
  if (patience_us_ != kNever) {
    if (deadline_us_ == kNever) first_us_ = now_us;
    last_us_ = now_us;
    if (now_us < eager_until_us_) patience_us_ = 0;
    deadline_us_ = std::min(deadline_us_, now_us + std::exchange(patience_us_, kNever));
  }
  if (deadline_us_ == kNever && requests_ + publishes_ == 0) return 0;
  std::uint64_t due_us = std::min(deadline_us_, sent_us_ + kLongestUs);
  if (answered_us_ != kNever)
    due_us = std::min(due_us, requests_ > 0 ? now_us : sent_us_ + period_us());
  if (now_us < due_us && requests_ + publishes_ < kFullBatch) return due_us - now_us;
  if (!is_urgent && deadline_us_ != kNever && now_us > first_us_) judge_wait(now_us);
  sent_us_ = now_us;
  sent_publishes_ = std::exchange(publishes_, 0);
  requests_ = 0;
  answered_us_ = deadline_us_ = kNever;
  return 0;
}

}  // namespace skald::broker
