#include "gossip/relay_path.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"

namespace skald::gossip {

void RelayPath::choose(std::uint64_t now_us) {
  std::erase_if(answered_us_,
                [&](const auto& one) { return now_us - one.second > timing::kRelayFreshUs; });
  if (answered_us_.contains(via_)) return;
  // Frames may be lost when we switch relays, so tell the other node. Code on this node needs no
  // notification, because it can see that the relay has changed.
  if (via_) gap_ = now_us;
  const auto latest =
      std::ranges::max_element(answered_us_, {}, [](auto& one) { return one.second; });
  via_ = latest == answered_us_.end() ? NodeId{} : latest->first;
}

bool RelayPath::relayed(NodeId via, std::optional<std::uint64_t> silent_us, std::uint64_t now_us) {
  // Do not switch to this relay if the direct connection has answered recently. If there is no
  // direct connection, do not switch if we already have a relay. Incoming data shows only that one
  // direction works, so it must not keep a relay in use; only answered probes do that.
  if (silent_us ? *silent_us < timing::kRelayDoubtUs : static_cast<bool>(via_)) return false;
  answered(via, now_us);
  choose(now_us);
  return true;
}

void RelayPath::lost_by(NodeId via, std::uint64_t now_us) {
  if (via != via_) return;
  gap_ = now_us;
  has_lost_frames_ = true;
}

void RelayPath::heard_of_gap(std::uint64_t gap) {
  if (std::exchange(their_gap_, gap) != gap && via_) has_lost_frames_ = true;
}

bool RelayPath::take_loss(std::uint64_t now_us) {
  if (!has_lost_frames_ || now_us < repeat_us_) return false;
  has_lost_frames_ = false;
  repeat_us_ = now_us + timing::kRelayRepeatUs;
  return true;
}

RelayPath::Step RelayPath::tick(std::optional<std::uint64_t> silent_us,
                                const std::vector<NodeId>& neighbours, std::uint64_t now_us) {
  if (silent_us && *silent_us < timing::kRelayDoubtUs) {
    answered_us_.clear();
    via_ = {};
    since_us_.reset();
    asked_us_.reset();
    gap_ = 0;
    has_lost_frames_ = false;
    if (now_us - broken_us_ >= timing::kRelayStableUs) timeout_us_ = timing::kRelayBrokenUs;
    return {};
  }
  if (!since_us_) since_us_ = now_us;
  choose(now_us);
  Step step;
  if (silent_us && *silent_us >= timeout_us_ && via_) {
    step.is_broken = true;
    broken_us_ = now_us;
    timeout_us_ = std::min(2 * timeout_us_, timing::kRelayBrokenMaxUs);
  }
  step.has_lost_frames = take_loss(now_us);
  const bool is_tired = !via_ && now_us - *since_us_ >= timing::kRelayTiredUs;
  if (asked_us_ &&
      now_us - *asked_us_ < (is_tired ? timing::kRelayAskRarelyUs : timing::kRelayAskUs))
    return step;
  asked_us_ = now_us;
  if (via_) {
    step.probes.push_back(via_);
    step.gap = gap_;
  }
  for (std::size_t i = 0; i < neighbours.size() && step.probes.size() < kAskedMax; ++i) {
    const NodeId next = neighbours[next_++ % neighbours.size()];
    if (next != via_) step.probes.push_back(next);
  }
  return step;
}

}  // namespace skald::gossip
