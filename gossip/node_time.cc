#include "gossip/node_time.h"

#include <cstdlib>

#include "gossip/guards.h"
#include "kv/timing.h"

namespace skald::gossip {

void NodeTime::set(std::uint64_t boot_us, std::uint64_t node_us) {
  span_ = {boot_us + timing::kClockSpanUs, static_cast<std::int64_t>(node_us - boot_us), node_us};
  owed_us_ = 0;
  held_us_ = unjudged_until_us_ = 0;
  time_of_day_.reset();
  ++steps_;
}

std::uint64_t NodeTime::read(std::uint64_t boot_us) {
  if (boot_us < span_.until_us) return span_.at(boot_us);
  span_.floor_us = span_.at(span_.until_us);
  const std::uint64_t gap_us = boot_us - span_.until_us;
  std::uint64_t counted_us = gap_us;
  if (!has_witnesses_) {
    if (gap_us > timing::kBelievedGapMs * 1000 && SKALD_GUARD(Guard::kLongJumpCut))
      counted_us = timing::kDayMs * 1000;
  } else if (gap_us >= timing::kClockJumpUs * time_scale_ && SKALD_GUARD(Guard::kJumpHeld)) {
    counted_us = 0;
    held_us_ += gap_us;
    ++steps_;
    if (SKALD_GUARD(Guard::kJumpAwaitsVerdict))
      unjudged_until_us_ = boot_us + timing::kAwaitVerdictUs * time_scale_;
  }
  const auto most_us =
      static_cast<std::int64_t>((timing::kClockSpanUs + counted_us) * timing::kSlewPercent / 100);
  const std::int64_t slewed_us = std::clamp(owed_us_, -most_us, most_us);
  owed_us_ -= slewed_us;
  span_.offset_us += slewed_us - static_cast<std::int64_t>(gap_us - counted_us);
  span_.until_us = boot_us + timing::kClockSpanUs;
  return span_.at(boot_us);
}

void NodeTime::steer(std::uint64_t boot_us, const Steering& steering, std::uint64_t time_scale) {
  read(boot_us);
  time_scale_ = time_scale;
  has_witnesses_ = steering.has_witnesses.value_or(has_witnesses_);
  // Small changes are ignored, so that one stamp keeps its time of day.
  const std::optional<WallTime> told = steering.time_of_day.value_or(time_of_day_);
  if (!told || !time_of_day_ || std::abs(told->ahead_ms - time_of_day_->ahead_ms) > 1000)
    time_of_day_ = told;
  if (steering.correction && steering.correction->steps == steps_) correct(*steering.correction);
}

std::uint64_t NodeTime::not_before(std::uint64_t boot_us, std::uint64_t node_us) {
  const std::uint64_t by_us = node_us - std::min(node_us, read(boot_us));
  if (by_us > 0) step(by_us);
  return by_us;
}

void NodeTime::step(std::uint64_t by_us) {
  span_.offset_us += static_cast<std::int64_t>(by_us);
  span_.floor_us += by_us;
  owed_us_ = 0;
  held_us_ -= std::min(held_us_, by_us);
  if (time_of_day_) time_of_day_->ahead_ms -= static_cast<std::int64_t>(by_us / 1000);
  ++steps_;
}

/// Stamps of other nodes may make up for most of a jump before its verdict. The rest must not wait
/// for a gradual correction, or deadlines that this node sets meanwhile would come early.
void NodeTime::correct(const TimeCorrection& correction) {
  const bool is_unjudged = unjudged_until_us_ != 0;
  owed_us_ = correction.by_us;
  if (owed_us_ >
      (is_unjudged ? 0 : static_cast<std::int64_t>(timing::kMaxClockDifferenceMs * 1000)))
    step(static_cast<std::uint64_t>(owed_us_));
  const bool is_small = held_us_ < timing::kClockJumpUs * time_scale_;
  if (correction.forgets || (is_small && (correction.is_verdict || !is_unjudged))) held_us_ = 0;
  if (correction.is_verdict || held_us_ == 0) unjudged_until_us_ = 0;
}

}  // namespace skald::gossip
