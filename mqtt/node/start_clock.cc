#include "mqtt/node/start_clock.h"

#include <cstdlib>

#include "config/base/units.h"
#include "kv/timing.h"
#include "mqtt/node/guards.h"

namespace skald::node {
namespace {

/// A start with a long gap reports its clock once it has waited this long for the other nodes.
constexpr std::uint64_t kAwaitWitnessUs = 10'000'000;

std::int64_t ahead(std::uint64_t one, std::uint64_t other) {
  return static_cast<std::int64_t>(one - other);
}

/// The size of a difference, for the log.
std::string amount(std::int64_t difference_ms) {
  const auto ms = static_cast<std::uint64_t>(std::abs(difference_ms));
  return ms < 10'000 ? std::to_string(ms) + " ms" : duration_text((ms + 500) / 1000);
}

/// The time that `clock` claims, or the stamp if the gap between the two counts as nothing.
std::uint64_t claimed_ms(const ClockReading& clock, std::uint64_t stamp_ms) {
  // The stored difference tells what the wall clock showed at the end of the last run. If that was
  // absurd, the gap may hold an earlier outage, which did not count and must not count now.
  const bool was_unset = WallTime{clock.stored_ahead_ms}.of(stamp_ms) < kClockIsSetMs;
  const bool was_behind = clock.stored_ahead_ms < -std::int64_t{timing::kBelievedGapMs};
  if (stamp_ms != 0 && ((was_unset && SKALD_GUARD(Guard::kNoGapFromUnset)) ||
                        (was_behind && SKALD_GUARD(Guard::kNoGapFromBehind))))
    return stamp_ms;
  // The voter may have missed the last run. Its own difference then lacks what did not count there.
  if (clock.lag_ms > std::max<std::int64_t>(clock.stored_ahead_ms, 0) &&
      SKALD_GUARD(Guard::kLagBindsVoters))
    return std::max(stamp_ms, WallTime{-clock.lag_ms}.of(clock.wall_ms));
  return std::max(stamp_ms, clock.node_ms());
}

}  // namespace

std::uint64_t ClockReading::node_ms() const {
  const bool applies = stored_ahead_ms > 0 ? SKALD_GUARD(Guard::kSetClockRemembered)
                                           : !SKALD_GUARD(Guard::kLateInDoubt);
  return applies ? WallTime{-stored_ahead_ms}.of(wall_ms) : wall_ms;
}

std::uint64_t time_at_start(std::uint64_t stamp_ms, std::vector<ClockReading> answers,
                            std::size_t voters) {
  const std::size_t majority = voters / 2 + 1;
  const auto is_trusted = [](const ClockReading& one) { return one.is_trusted; };
  if (std::ranges::any_of(answers, is_trusted)) {
    std::erase_if(answers, std::not_fn(is_trusted));
  } else if (answers.size() < majority) {
    answers.resize(majority);  // a voter behind a relay sends no hello, and counts as unset
  }
  const auto claim = [stamp_ms](const ClockReading& one) { return claimed_ms(one, stamp_ms); };
  std::ranges::sort(answers, {}, claim);
  const ClockReading& median =
      SKALD_GUARD(Guard::kLowerMedian) ? answers[(answers.size() - 1) / 2] : answers.back();
  const auto agree = std::ranges::count_if(answers, [&median](const ClockReading& one) {
    return std::abs(ahead(one.wall_ms, median.wall_ms)) <= std::int64_t{timing::kClocksAgreeMs};
  });
  const bool has_witness = median.is_trusted || (std::cmp_greater_equal(agree, majority) &&
                                                 agree >= 2 && SKALD_GUARD(Guard::kWitnessCounts));
  const bool is_long = stamp_ms != 0 && claim(median) - stamp_ms > timing::kBelievedGapMs;
  if (is_long && !has_witness && SKALD_GUARD(Guard::kLongGapIsOneDay))
    return stamp_ms + timing::kDayMs;
  return claim(median);
}

store::StoredClock clock_to_store(const ClockReading& own, std::uint64_t node_ms) {
  const bool is_disbelieved =
      !own.is_trusted && own.node_ms() > node_ms + timing::kBelievedGapMs - timing::kDayMs;
  return {ahead(own.wall_ms, node_ms), is_disbelieved ? node_ms + timing::kDayMs : 0};
}

ClockReading StartClock::Heard::at(const Now& now) const {
  ClockReading present = reading;
  present.wall_ms += (now.monotonic_us - monotonic_us) / 1000;
  return present;
}

void StartClock::hear(const Peer& theirs, std::uint64_t monotonic_us) {
  if (theirs.has_time) ahead_of_[theirs.node] = theirs.reading.stored_ahead_ms;
  if (is_decided_ || told_ || theirs.clock_ms == 0) return;
  if (theirs.has_time) {
    told_ = {{theirs.clock_ms}, monotonic_us};
    teller_ = theirs.name;
    return;
  }
  Heard& heard = heard_[theirs.node] = {theirs.reading, monotonic_us};
  heard.reading.lag_ms = start_.stored.lag_ms;
}

/// The time of the cluster; nullopt while this node must wait for it.
std::optional<std::uint64_t> StartClock::agreed_ms(const Now& now, bool have_stores_started) const {
  if (told_) return told_->at(now).wall_ms;
  // The only voter leads at once. It first meets the nodes of its other ranges, which may serve.
  if (voters_.empty() || (voters_.size() == 1 && !have_stores_started)) return std::nullopt;
  std::vector<ClockReading> answers{own(now.wall_ms)};
  for (const auto& [node, heard] : heard_) {
    if (std::ranges::count(voters_, node) > 0) answers.push_back(heard.at(now));
  }
  return time_at_start(stamp_us_ / 1000, std::move(answers), voters_.size());
}

/// Returns the new node time, in µs.
std::uint64_t StartClock::decide(const Now& now, std::uint64_t agreed_ms) {
  is_decided_ = true;
  for (const auto& [node, heard] : std::exchange(heard_, {}))
    ahead_of_.try_emplace(node, ahead(heard.at(now).wall_ms, agreed_ms));
  wall_ = {};  // so that read() logs the difference from the decided time
  const ClockReading clock = own(now.wall_ms);
  if (clock.is_trusted) doubt_until_ms_ = 0;
  std::int64_t ahead_ms = ahead(clock.node_ms(), agreed_ms);
  // A clock that was ahead and has been corrected is not behind by the stored difference.
  if (ahead_ms < 0) ahead_ms = std::min<std::int64_t>(ahead(clock.wall_ms, agreed_ms), 0);
  const std::string by = amount(ahead_ms);
  const std::string which = ahead_ms > 0 ? " ahead" : " behind";
  if (const auto until_ms = clock_to_store(clock, agreed_ms).doubt_until_ms;
      until_ms != 0 && start_.has_run) {
    doubt_until_ms_ = until_ms;
    notices_.push_back({Notice::Level::warning,
                        "the clock shows more than 30 days since this node last ran; " + by +
                            " of them do not count for expiry. Check the machine's clock"});
  }
  // A hello is a little old on arrival, so the own clock is the better one if the two agree.
  const auto agrees = [&](std::uint64_t ms) {
    return std::cmp_less_equal(std::abs(ahead(ms, agreed_ms)),
                               timing::kMaxClockDifferenceMs * start_.time_scale);
  };
  if (agrees(clock.node_ms())) return agrees(now.node_us / 1000) ? now.node_us : agreed_ms * 1000;
  if (ahead_ms == 0 || agrees(clock.wall_ms)) return agreed_ms * 1000;
  if (told_ || voters_.size() > 1) {
    notices_.push_back({Notice::Level::warning, "cluster: the clock of this node is " + by + which +
                                                    "; it goes on with the time of " +
                                                    (told_ ? teller_ : "the voters")});
  } else if (ahead_ms < -kStepMs) {
    notices_.push_back(
        {Notice::Level::warning,
         "the clock is " + by + " behind the newest stored time; continuing from the stored time"});
  }
  return agreed_ms * 1000;
}

std::int64_t StartClock::look(Now now, bool have_stores_started, const Write& write) {
  std::uint64_t node_us = now.node_us;
  if (!is_decided_) {
    if (const auto ms = agreed_ms(now, have_stores_started)) node_us = decide(now, *ms);
  }
  // Time in a range never goes back. Below its stamp, nothing would expire until we had caught up.
  if (is_decided_) node_us = std::max(node_us, std::exchange(stamp_us_, 0));
  read(now.wall_ms, node_us / 1000);
  if (is_decided_) is_settled_ |= keep(write);
  // Such a clock may be why no node answers: it has passed the end of the certificates.
  if (first_look_us_ == 0) first_look_us_ = now.monotonic_us;
  has_uncounted_gap_ |= !is_decided_ && !start_.is_trusted && stamp_us_ != 0 &&
                        node_us / 1000 > stamp_us_ / 1000 + timing::kBelievedGapMs &&
                        now.monotonic_us > first_look_us_ + kAwaitWitnessUs;
  return ahead(node_us, now.node_us);
}

void StartClock::read(std::uint64_t wall_ms, std::uint64_t node_ms) {
  is_unset_ = wall_ms < kClockIsSetMs;
  has_uncounted_gap_ = is_decided_ && node_ms < doubt_until_ms_;
  const std::int64_t ahead_ms = ahead(wall_ms, node_ms);
  if (std::abs(ahead_ms - wall_.ahead_ms) <= kStepMs) return;
  wall_.ahead_ms = std::abs(ahead_ms) <= kStepMs ? 0 : ahead_ms;
  has_news_ = true;
  if (!is_decided_) return;  // until then, the difference is that of the last run
  notices_.push_back(
      {Notice::Level::info, "the machine's clock is " + amount(wall_.ahead_ms) +
                                (wall_.ahead_ms < 0 ? " behind" : " ahead of") +
                                " node time; times of day follow it, and expiry does not"});
}

/// With one wrong clock, the upper median is never below the difference of a right one.
std::int64_t StartClock::lag_ms() const {
  if (ahead_of_.empty()) return 0;
  std::vector<std::int64_t> all{wall_.ahead_ms};
  for (const auto& [node, ahead_ms] : ahead_of_) all.push_back(ahead_ms);
  std::ranges::sort(all);
  return all[all.size() / 2] > kStepMs ? all[all.size() / 2] : 0;
}

/// Returns true if the file is up to date.
bool StartClock::keep(const Write& write) {
  store::StoredClock next{stored_.ahead_ms, doubt_until_ms_, lag_ms()};
  if (std::abs(wall_.ahead_ms - next.ahead_ms) > kStepMs) next.ahead_ms = wall_.ahead_ms;
  if (next == stored_ || (has_uncounted_gap_ && !SKALD_GUARD(Guard::kRestOfGapStored))) return true;
  const Status written = write(next);
  if (written) stored_ = next;
  if (!std::exchange(has_failed_, !written) && !written) {
    notices_.push_back(
        {Notice::Level::error, written.error().message + "; until this succeeds, " +
                                   (is_settled_ ? "a restart may expire sessions and messages early"
                                                : "this node does not serve")});
  }
  return written.ok();
}

}  // namespace skald::node
