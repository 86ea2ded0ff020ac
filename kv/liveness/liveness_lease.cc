#include "kv/liveness/liveness_lease.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"

namespace skald::liveness {
namespace {

constexpr std::uint64_t kOver = ~std::uint64_t{0};
constexpr std::uint64_t kTimeoutUs = timing::kLivenessUs + timing::kLivenessUs / 100 + 1;

}  // namespace

std::uint64_t LivenessHolder::ask(std::uint64_t now_us) {
  std::erase_if(sent_us_,
                [now_us](const auto& one) { return one.second + timing::kLivenessUs < now_us; });
  const std::uint64_t number = next_number_++;
  sent_us_[number] = now_us;
  return number;
}

void LivenessHolder::granted(std::uint64_t number, std::uint64_t duration_us) {
  const auto sent = sent_us_.find(number);
  if (sent == sent_us_.end() || duration_us == 0) return;
  until_us_ = std::max(until_us_, sent->second + duration_us - duration_us / 100);
}

void LivenessLedger::begin(const std::vector<LivenessEpoch>& epochs, std::uint64_t now_us) {
  due_us_.clear();
  ticked_us_ = now_us;
  for (const LivenessEpoch epoch : epochs) due_us_[epoch] = now_us + kTimeoutUs;
}

std::uint64_t LivenessLedger::renew(LivenessEpoch epoch, std::optional<std::uint64_t> anchor_us,
                                    std::uint64_t now_us) {
  const auto [at, first] = due_us_.try_emplace(epoch, 0);
  if (!first && at->second == kOver) return 0;
  at->second = now_us + kTimeoutUs;
  if (!anchor_us || *anchor_us + timing::kLivenessUs <= now_us) return 0;
  return std::min(*anchor_us, now_us) + timing::kLivenessUs - now_us;
}

std::vector<LivenessEpoch> LivenessLedger::tick(std::optional<std::uint64_t> anchor_us,
                                                std::uint64_t now_us) {
  const bool stood_still = now_us - std::exchange(ticked_us_, now_us) > timing::kLedgerStandstillUs;
  std::vector<LivenessEpoch> over;
  for (auto& [epoch, due_us] : due_us_) {
    if (due_us == kOver) continue;
    if (stood_still) due_us = std::max(due_us, now_us + timing::kLedgerStandstillUs);
    if (!anchor_us || due_us > *anchor_us) continue;
    due_us = kOver;
    over.push_back(epoch);
  }
  return over;
}

}  // namespace skald::liveness
