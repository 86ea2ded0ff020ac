// The part of Range that deals with serve leases (serve_lease.h). It requests and grants leases,
// and holds replies back until all lease holders see their result.
//
// now_us_ is updated only by tick(), so it is stale between ticks. Steps that need the exact time
// are therefore deferred to the next tick: granting a lease, and starting a new leader's wait for
// old leases to expire.
#include "config/base/assert.h"
#include "kv/range/guards.h"
#include "kv/range/range.h"

namespace skald::range {

/// True if this has always been the range's only replica. No other replica can then hold a lease on
/// its keys.
bool Range::alone() const {
  return settled() && epoch().conf_ver == 1 && descriptor().replicas.size() == 1;
}

std::uint64_t Range::serve_until_us() const {
  if (!serves() || !initialised() || halted_) return 0;
  const bool own =
      leads_up_to_date() && alone() && granter_ && lease_.visible() >= granter_->replied();
  return own ? ~std::uint64_t{0} : lease_.until_us();
}

bool Range::has_lapsed(StoreId store) const {
  if (!leads_up_to_date() || !granter_) return false;
  // Require a recent confirmation by a quorum. A leader that was paused may have been replaced, and
  // does not know which leases the new leader has granted.
  const std::optional<std::uint64_t> anchor_us = raft_.lease_anchor();
  if (!anchor_us || now_us_ > *anchor_us + options_.serve_lease_us / 2) return false;
  bool known = false;
  for (const auto& [replica, of] : stores_) {
    if (of != store) continue;
    if (granter_->may_serve(replica, now_us_)) return false;
    known = true;
  }
  return known;
}

void Range::published(raft::Index index) {
  if (!serves() || rebuilding_ || index <= lease_.visible()) return;
  SKALD_ASSERT(index <= applier_->applied().index);
  lease_.published(index);
  report_due_ = true;
}

void Range::surrender() {
  lease_.surrender();
  report_due_ = true;
}

/// Tells the granter that only the current members can still hold a lease from an earlier leader.
/// This is true if the members have not changed for a whole lease period, because the lease of any
/// removed replica has then expired. No holder can be unknown to us: leases go only to members of
/// an applied configuration (on_report), and a new leader's log contains all of those
/// configurations.
void Range::note_holders() {
  const std::uint64_t lease_us = options_.serve_lease_us + options_.serve_lease_us / 100 + 1;
  if (!settled() || now_us_ - members_since_us_ <= lease_us) return;
  std::vector<ReplicaId> holders;
  for (const Replica& replica : descriptor().replicas) holders.push_back(replica.id);
  granter_->only_these_hold(std::move(holders));
}

void Range::tick_serve(std::uint64_t now_us) {
  now_us_ = now_us;
  if (std::exchange(members_changed_, false)) members_since_us_ = now_us;
  if (raft_.leads() && granter_term_ != raft_.term()) {
    granter_term_ = raft_.term();
    // If this has always been the only replica, only it can hold a lease from an earlier term.
    // Revoke that lease, so that the new term need not wait for any to expire.
    if (alone()) lease_.revoke();
    granter_.emplace(alone() ? std::nullopt : std::optional(now_us), raft_.last_index(),
                     options_.serve_lease_us);
    if (initialised()) note_holders();
  }
  if (++report_ticks_ >= options_.report_ticks) {
    report_ticks_ = 0;
    report_due_ = true;
  }
  if (!raft_.leads() || !granter_) return;
  // A reply is held back until every lease holder sees its result, so a lagging holder could block
  // it for ever. Once a reply has waited for timeout_us(), stop renewing the leases of the lagging
  // replicas.
  for (const Held& held : held_) {
    if (now_us - held.since_us < granter_->timeout_us()) break;
    granter_->raise(held.index);
  }
  if (initialised() && !rebuilding_ && !installing_) asked_[id()] = lease_.report(now_us);
  for (const auto& [replica, report] : asked_) {
    const std::uint64_t duration =
        granter_->on_report(replica, report, raft_.lease_anchor(), now_us);
    if (duration == 0) continue;
    if (replica == id()) {
      lease_.granted(report.number, duration);
    } else if (const auto to = store_of(replica)) {
      pending_.grants.push_back({*to, replica, report.number, duration});
    }
  }
  asked_.clear();
}

void Range::on_report(ReplicaId replica, raft::Term term, const LeaseHolder::Report& report) {
  if (!serves() || !raft_.leads() || term != raft_.term() || !granter_) return;
  if (!raft_.config().is_member(replica) || descriptor().find(replica) == nullptr) return;
  granter_->note(replica, report);
  LeaseHolder::Report& last = asked_[replica];
  if (report.number > last.number) last = report;
}

void Range::on_grant(std::uint64_t number, std::uint64_t duration_us) {
  if (serves() && !halted_) lease_.granted(number, duration_us);
}

/// Sends waiting replies, in the order of their commands.
void Range::release_replies() {
  if (!raft_.leads() || !granter_) return;
  granter_->note_own(id(), lease_.visible());
  while (!held_.empty() && granter_->may_reply(held_.front().index, now_us_)) {
    reply(held_.front().id, std::move(held_.front().reply));
    held_.pop_front();
  }
}

void Range::end_granting() {
  granter_.reset();
  granter_term_ = 0;
  asked_.clear();
  for (const Held& held : std::exchange(held_, {})) reply(held.id, Outcome::kUnknown);
}

/// Adds lease requests, released replies and any new lease deadline to the pending RangeReady.
void Range::take_serve() {
  if (granter_ && (!raft_.leads() || granter_term_ != raft_.term())) end_granting();
  if (!raft_.leads() && !held_.empty()) end_granting();
  release_replies();
  if (report_due_ && !raft_.leads() && initialised() && !rebuilding_ && !installing_) {
    const std::optional<StoreId> leader = store_of(raft_.leader());
    if (leader) pending_.report = RangeReady::Report{*leader, lease_.report(now_us_)};
  }
  report_due_ = false;
  const std::uint64_t until = serve_until_us();
  if (until != serve_told_us_) {
    serve_told_us_ = until;
    pending_.serve_until_us = until;
  }
}

}  // namespace skald::range
