#include "balancers/cluster/clocks.h"

#include <algorithm>
#include <cstdlib>

#include "balancers/replica_cnt.h"
#include "config/base/fields.h"
#include "config/base/units.h"
#include "config/problems/kinds.h"
#include "gossip/guards.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::cluster {
namespace {

using gossip::TimeReading;

constexpr Format kClockFormat{1, "comparison of clocks"};
/// Clocks that are further apart than this disagree.
constexpr std::int64_t kOddUs = 5'000'000;
/// A jump that did not count is a symptom for this long.
constexpr std::uint64_t kTellOfJumpUs = 60'000'000;
/// After a jump, voters that may change the verdict get this long. The rest of the node's wait is
/// for the verdict without them.
constexpr std::uint64_t kAwaitAllUs = timing::kAwaitVerdictUs / 2;
constexpr std::uint64_t kToleranceUs = timing::kMaxClockDifferenceMs * 1000;

struct ClockMessage {
  std::uint64_t asked_us = 0;  // the asker's node time and steps, which the answer repeats
  std::uint64_t steps = 0;
  std::uint64_t now_us = 0;  // these three are the voter's TimeReading; 0 in a question
  std::uint64_t held_us = 0;
  std::uint64_t wall_ms = 0;

  void fields(auto& f) { f(asked_us, steps, now_us, held_us, wall_ms); }
};

std::int64_t minus(std::uint64_t a, std::uint64_t b) { return static_cast<std::int64_t>(a - b); }

std::int64_t lower_median_of(std::vector<std::int64_t> all) {
  std::ranges::sort(all);
  return all[(all.size() - 1) / 2];
}

}  // namespace

void Clocks::tick() {
  find_voters();
  const TimeReading own = read();
  if (!*has_witnesses_) {
    odd_wall_ = odd_time_ = {};
    if (own.held_us > 0)
      ready_.steering.correction = {own.steps, minus(own.held_us, 0), true, true};
  } else if (can_judge(own)) {
    judge(own);  // without the voters that are slow to answer
  } else if (states_.environment.now_us() >= ask_us_) {
    ask(own);
  }
}

/// Until it knows the voters, a node expects that they can judge a jump.
void Clocks::find_voters() {
  std::set<range::StoreId> voters;
  for (const auto& [id, range] : states_.landscapes.ranges(StoreKind::dist))
    voters.merge(balancers::membership_of(range).voters);
  votes_ = voters.contains(store_of(states_.self));
  majority_ = voters.size() / 2 + 1;
  others_.clear();
  for (const range::StoreId voter : voters) {
    if (node_of(voter) != states_.self) others_.push_back(node_of(voter));
  }
  std::erase_if(answers_, [this](auto& one) { return !std::ranges::count(others_, one.first); });
  const bool has_witnesses =
      voters.empty() || (!others_.empty() && others_.size() + (votes_ ? 1 : 0) >= majority_);
  if (std::exchange(has_witnesses_, has_witnesses) == has_witnesses) return;
  ready_.steering.has_witnesses = has_witnesses;
  ready_.steering.time_of_day.emplace();
}

/// When one of its clocks has leapt, the node asks at once.
TimeReading Clocks::read() {
  const TimeReading own = states_.environment.time();
  const std::int64_t wall_us = minus(own.wall_ms * 1000, own.now_us);
  if (std::abs(wall_us - std::exchange(wall_us_, wall_us)) > kOddUs) ask_us_ = 0;
  if (std::exchange(steps_, own.steps) != own.steps) {
    answers_.clear();
    ask_us_ = forget_us_ = 0;
    await_all_us_ = states_.environment.now_us() + kAwaitAllUs;
  }
  return own;
}

/// Without a verdict, the question is repeated soon.
void Clocks::ask(const TimeReading& own) {
  answers_.clear();
  asked_ = 0;
  for (const NodeId voter : others_) {
    if (!states_.peers.connected().contains(voter) || !states_.peers.is_member(voter)) continue;
    ready_.clock_frames.emplace_back(
        voter, kClockFormat.encode(kNoLevel, ClockMessage{own.now_us, own.steps}));
    ++asked_;
  }
  const bool is_urgent = asked_ == 0 || awaits_verdict(own);
  ask_us_ = states_.environment.now_us() + (is_urgent ? 0 : timing::kCompareAgainUs);
}

Status Clocks::hear(NodeId from, std::string_view frame) {
  ClockMessage says;
  SKALD_RETURN_IF_ERROR(kClockFormat.read(frame, says));
  const TimeReading own = read();
  if (says.now_us == 0) {
    if (says.asked_us > own.now_us + kToleranceUs) ask_us_ = 0;  // a majority may have moved on
    says = {says.asked_us, says.steps, own.now_us, own.held_us, own.wall_ms};
    if (own.is_settled) ready_.clock_frames.emplace_back(from, kClockFormat.encode(kNoLevel, says));
  } else if (says.steps == own.steps && std::ranges::count(others_, from) > 0) {
    const bool is_bounded = SKALD_GUARD(gossip::Guard::kDelayIsNoDrift);
    answers_[from] = {minus(says.now_us, own.now_us),
                      minus(says.now_us, is_bounded ? says.asked_us : own.now_us),
                      minus(says.held_us, 0), minus(says.wall_ms * 1000, own.now_us)};
    if (can_judge(own) && (answers_.size() >= asked_ || awaits_verdict(own))) judge(own);
  }
  return {};
}

/// A node acts on the first verdict about a jump. If the missing voters then raised the median,
/// node time would step forwards, and all that the node has stamped meanwhile would end early.
bool Clocks::can_judge(const TimeReading& own) const {
  if (answers_.empty() || answers_.size() + (votes_ ? 1 : 0) < majority_) return false;
  if (!awaits_verdict(own) || states_.environment.now_us() >= await_all_us_) return true;
  std::vector<std::int64_t> all = times_of(own, &Answer::at_least_us);
  const std::int64_t median_us = lower_median_of(all);
  all.insert(all.end(), others_.size() - answers_.size(), INT64_MAX);
  return lower_median_of(all) <= median_us + minus(kToleranceUs, 0) ||
         !SKALD_GUARD(gossip::Guard::kSplitVerdictWaits);
}

/// Each voter counts with the jumps that it holds back, so a jump that a majority shares counts.
std::vector<std::int64_t> Clocks::times_of(const TimeReading& own,
                                           std::int64_t Answer::* bound) const {
  const std::int64_t shares = SKALD_GUARD(gossip::Guard::kSharedJumpCounts) ? 1 : 0;
  std::vector<std::int64_t> all;
  if (votes_) all.push_back(shares * minus(own.held_us, 0));
  for (const auto& [voter, answer] : answers_)
    all.push_back(answer.*bound + shares * answer.held_us);
  return all;
}

void Clocks::judge(const TimeReading& own) {
  const std::int64_t at_least_us = lower_median_of(times_of(own, &Answer::at_least_us));
  const std::int64_t at_most_us = lower_median_of(times_of(own, &Answer::at_most_us));
  // If the voters confirm a jump, the node's own clock has measured it more exactly than their
  // delayed answers can. Otherwise it would stay behind, and its delayed messages would come early.
  const std::int64_t held_us = minus(own.held_us, 0);
  const std::int64_t own_us = held_us <= at_least_us + minus(kToleranceUs, 0) ? held_us : 0;
  std::int64_t by_us = std::max(at_least_us, std::min(at_most_us, own_us));
  if (!SKALD_GUARD(gossip::Guard::kMedianFollowed) && own.held_us == 0) by_us = 0;

  const std::uint64_t now_us = states_.environment.now_us();
  if (awaits_verdict(own)) forget_us_ = now_us + timing::kShareJumpUs;
  const bool forgets = own.held_us > 0 && now_us >= forget_us_ && by_us <= minus(kToleranceUs, 0);
  if (forgets) {
    forgotten_us_ = own.held_us;
    tell_until_us_ = now_us + kTellOfJumpUs;
  }
  ready_.steering.correction = {own.steps, by_us, true, forgets};
  judge_oddities(own);
  const bool is_calm = own.held_us == 0 && odd_wall_.ahead_us == 0 && odd_time_.ahead_us == 0;
  ask_us_ = now_us + (is_calm ? timing::kCompareClocksUs : timing::kCompareAgainUs);
  answers_.clear();
}

void Clocks::judge_oddities(const TimeReading& own) {
  std::map<NodeId, std::int64_t> walls, times;
  for (const auto& [voter, answer] : answers_) {
    if (answer.at_most_us - answer.at_least_us > kOddUs / 2) return;  // too vague
    walls[voter] = answer.wall_us;
    times[voter] = answer.at_least_us;
  }
  if (own.held_us == 0) odd_time_ = oddity_among(times, 0);
  const Oddity wall = oddity_among(walls, wall_us_);
  // While a voter is away, a node that was the odd one stays so.
  const bool was_odd = odd_wall_.ahead_us != 0 && !odd_wall_.of;
  odd_wall_ = {wall.ahead_us, was_odd ? NodeId{} : wall.of};
  std::optional<WallTime>& time_of_day = ready_.steering.time_of_day.emplace();
  if (odd_wall_.ahead_us == 0 || odd_wall_.of || !SKALD_GUARD(gossip::Guard::kOddWallNotShown))
    return;
  time_of_day = WallTime{(wall_us_ - odd_wall_.ahead_us) / 1000};
}

Clocks::Oddity Clocks::oddity_among(const std::map<NodeId, std::int64_t>& ahead_us,
                                    std::int64_t own_us) const {
  const auto agree_with = [&](std::int64_t us) {
    const auto agrees = [us](std::int64_t other_us) { return std::abs(other_us - us) <= kOddUs; };
    std::size_t count = votes_ && agrees(own_us) ? 1 : 0;
    for (const auto& [voter, its_us] : ahead_us) count += agrees(its_us) ? 1 : 0;
    return count;
  };
  if (agree_with(own_us) >= majority_) return {};
  Oddity found;
  for (const auto& [voter, its_us] : ahead_us) {
    if (std::abs(own_us - its_us) <= kOddUs) continue;
    if (agree_with(its_us) >= majority_) return {own_us - its_us};
    found = {own_us - its_us, voter};
  }
  return votes_ ? found : Oddity{};
}

void Clocks::follow_stamp(std::uint64_t stamp_us) {
  // Nodes may be a little apart. If each followed every stamp, all would follow the fastest clock.
  const TimeReading own = states_.environment.time();
  if (own.is_settled && stamp_us > own.now_us + kToleranceUs &&
      SKALD_GUARD(gossip::Guard::kNeverBelowStamp))
    ready_.steering.correction = {own.steps, minus(stamp_us, own.now_us)};
}

void Clocks::add_symptoms(const std::string& own_name, problem::Symptoms& to) const {
  const auto size_of = [](std::uint64_t us) { return duration_text((us + 500'000) / 1'000'000); };
  const auto add = [&](const std::string& clock, const Oddity& odd) {
    if (odd.ahead_us == 0) return;
    const std::string size = size_of(static_cast<std::uint64_t>(std::abs(odd.ahead_us)));
    if (!odd.of) {
      return to.add(problem::Kind::clock_wrong, {}, own_name,
                    "its " + clock + " is " + size + (odd.ahead_us > 0 ? " ahead of" : " behind") +
                        " that of most voters");
    }
    const std::string other = states_.peers.find(odd.of).name;
    to.add(problem::Kind::clock_wrong, {},
           std::min(own_name, other) + " and " + std::max(own_name, other),
           "their " + clock + "s are " + size + " apart, and no majority tells which is right");
  };
  if (states_.environment.now_us() < tell_until_us_) {
    to.add(problem::Kind::clock_wrong, {}, own_name,
           "its time since boot has gained " + size_of(forgotten_us_) +
               " on that of most voters, which does not count");
  }
  add("wall clock", odd_wall_);
  add("node time", odd_time_);
}

}  // namespace skald::cluster
