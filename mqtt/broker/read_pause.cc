#include "mqtt/broker/read_pause.h"

#include <algorithm>
#include <utility>

namespace skald::broker {

void ReadPause::end_round(std::uint64_t now_us, const Linger::Plan& plan) {
  constexpr std::uint64_t kAttentiveUs = 5000;
  if (std::exchange(has_exchange_, false) || plan.is_awaited)
    attentive_until_us_ = now_us + kAttentiveUs;
  us_ = 0;
  if (!plan.gap_us || now_us < attentive_until_us_) return;
  // A pause must end in time for the last publishes of the batch, and gather more than one.
  const std::uint64_t us =
      std::min(kLongestUs, plan.wait_us - std::min(plan.wait_us, 2 * *plan.gap_us));
  if (2 * us <= 3 * *plan.gap_us) return;
  us_ = us;
  ++total_;
}

}  // namespace skald::broker
