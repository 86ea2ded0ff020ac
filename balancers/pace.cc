#include "balancers/pace.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"

namespace skald::balancers {

namespace {

/// True if two commands ask for the same change. The range's epoch is ignored, because it differs
/// after each change. A split's key is ignored too, because it moves with the range's load.
bool is_same_request(const Command& a, const Command& b) {
  const auto* one = std::get_if<range::SplitAt>(&a.body);
  const auto* other = std::get_if<range::SplitAt>(&b.body);
  return one != nullptr && other != nullptr ? one->child == other->child : a.body == b.body;
}

}  // namespace

bool Pace::may_leave(const Command& command, std::uint64_t now_us) {
  const auto last = asked_.find(command.range);
  if (last == asked_.end()) {
    asked_[command.range] = {command, now_us};
    return true;
  }
  const bool is_same = is_same_request(last->second.command, command);
  const bool has_waited = now_us - last->second.at_us >= last->second.wait_us;
  if (!has_waited && (is_same || !last->second.is_answered)) return false;
  const std::uint64_t wait_us = is_same
                                    ? std::min(2 * last->second.wait_us, timing::kBalanceAgainMaxUs)
                                    : timing::kBalanceAgainUs;
  last->second = {command, now_us, wait_us};
  return true;
}

std::vector<Command> Pace::due(std::vector<Command> plan, const View& view, std::uint64_t now_us) {
  std::vector<Command> due;
  const std::map<RangeId, Wanted> before = std::exchange(wanted_, {});
  for (Command& command : plan) {
    const bool is_for_leader = !std::holds_alternative<MembershipRequest>(command.body);
    if (is_for_leader && view.leader_of(command.range) != view.self) continue;
    const auto known = before.find(command.range);
    const bool is_same = known != before.end() && is_same_request(known->second.command, command);
    const std::uint64_t since_us = is_same ? known->second.since_us : now_us;
    wanted_[command.range] = {command, since_us};
    if (now_us - since_us < delay_us_ || !may_leave(command, now_us)) continue;
    due.push_back(std::move(command));
  }
  std::erase_if(asked_, [&](const auto& one) {
    return !wanted_.contains(one.first) && now_us - one.second.at_us >= 2 * one.second.wait_us;
  });
  return due;
}

void Pace::answered(RangeId range) {
  const auto last = asked_.find(range);
  if (last != asked_.end()) last->second.is_answered = true;
}

}  // namespace skald::balancers
