#include "kv/range/serve_lease.h"

#include <algorithm>
#include <utility>

#include "kv/range/guards.h"
#include "kv/timing.h"

namespace skald::range {

void LeaseHolder::published(raft::Index index) { visible_ = std::max(visible_, index); }

/// Drops the lease and forgets the visible index. Grants that are still in flight will be ignored,
/// because they were requested for a state that this replica no longer has.
void LeaseHolder::reset() {
  visible_ = 0;
  revoke();
}

void LeaseHolder::revoke() {
  until_us_ = 0;
  sent_.clear();
}

void LeaseHolder::surrender() {
  revoke();
  surrendered_ = true;
}

LeaseHolder::Report LeaseHolder::report(std::uint64_t now_us) {
  std::erase_if(sent_, [now_us](const auto& item) {
    return item.second + timing::kServeLeaseUs < now_us;  // a grant would have expired by now
  });
  next_number_ = std::max(next_number_, now_us);
  sent_[next_number_] = now_us;
  return {next_number_++, surrendered_ ? ~raft::Index{0} : visible_};
}

void LeaseHolder::granted(std::uint64_t number, std::uint64_t duration_us) {
  const auto found = sent_.find(number);
  if (found == sent_.end() || surrendered_) return;
  until_us_ = std::max(until_us_, found->second + duration_us - duration_us / 100);
  sent_.erase(sent_.begin(), std::next(found));
}

void LeaseGranter::note(ReplicaId replica, const LeaseHolder::Report& report) {
  const auto held = grants_.find(replica);
  if (held == grants_.end() || report.number <= held->second.number) return;
  held->second.number = report.number;
  held->second.visible = report.visible;
}

void LeaseGranter::note_own(ReplicaId replica, raft::Index visible) {
  const auto held = grants_.find(replica);
  if (held != grants_.end()) held->second.visible = visible;
}

std::uint64_t LeaseGranter::on_report(ReplicaId replica, const LeaseHolder::Report& report,
                                      std::optional<std::uint64_t> anchor_us,
                                      std::uint64_t now_us) {
  std::erase_if(grants_, [now_us](const auto& item) { return item.second.until_us < now_us; });
  const auto held = grants_.find(replica);
  if (held != grants_.end()) {
    if (report.number < held->second.number) return 0;
    held->second.number = report.number;
    held->second.visible = report.visible;
  }
  if (report.visible < replied_ && SKALD_GUARD(Guard::kGrantVisible)) {
    await(replica, report, now_us);
    return 0;
  }
  if (!SKALD_GUARD(Guard::kGrantAnchored)) anchor_us = now_us;
  if (!anchor_us || now_us >= *anchor_us + lease_us_) return 0;
  const std::uint64_t duration = *anchor_us + lease_us_ - now_us;
  Grant& grant = grants_[replica];
  grant.number = report.number;
  grant.visible = report.visible;
  grant.until_us = std::max(grant.until_us, now_us + duration + duration / 100 + 1);
  return duration;
}

/// Helps a slightly lagging replica to get a lease, by holding replies back as if it already had
/// one. Only a replica that has seen all answered commands gets a lease. Under steady load, this
/// replica would otherwise never qualify.
void LeaseGranter::await(ReplicaId replica, const LeaseHolder::Report& report,
                         std::uint64_t now_us) {
  if (now_us - turned_us_ >= timeout_us() / 2) {
    replied_before_ = std::exchange(replied_lately_, replied_);
    turned_us_ = now_us;
  }
  if (report.visible < replied_before_) return;
  Grant& awaited = grants_[replica];
  awaited.number = report.number;
  awaited.visible = report.visible;
  awaited.until_us = std::max(awaited.until_us, now_us + timeout_us());
}

/// True if entry `index` is visible on every replica that may still hold a lease from an earlier
/// leader.
bool LeaseGranter::all_have(raft::Index index) const {
  return !holders_.empty() && std::ranges::all_of(holders_, [&](ReplicaId replica) {
    const auto held = grants_.find(replica);
    return held != grants_.end() && held->second.visible >= index;
  });
}

bool LeaseGranter::may_reply(raft::Index index, std::uint64_t now_us) {
  if (now_us < all_until_us_ && !all_have(index) && SKALD_GUARD(Guard::kNewLeaderWaits)) {
    return false;
  }
  for (const auto& [replica, grant] : grants_) {
    const bool may_serve = now_us <= grant.until_us;
    if (may_serve && grant.visible < index && SKALD_GUARD(Guard::kReplyWaitsVisible)) return false;
  }
  raise(index);
  return true;
}

bool LeaseGranter::may_serve(ReplicaId replica, std::uint64_t now_us) const {
  const auto grant = grants_.find(replica);
  return now_us < all_until_us_ || (grant != grants_.end() && now_us <= grant->second.until_us);
}

}  // namespace skald::range
