// The management operations of a range: changing members, splitting, transferring leadership,
// raising the format level, ending liveness epochs and truncating the log.
#include <algorithm>

#include "config/base/assert.h"
#include "kv/range/guards.h"
#include "kv/range/range.h"

namespace skald::range {
namespace {

/// Walks back through the in-memory log from `last`, until `bytes` are used up or `low` is reached.
/// Returns the index of the oldest entry that fits.
raft::Index first_within(const raft::MemoryLog& log, raft::Index low, raft::Index last,
                         std::size_t bytes) {
  for (; last >= std::max(low, log.first_index()); --last) {
    const std::size_t size = log.at(last).bytes();
    if (size > bytes) break;
    bytes -= size;
  }
  return last + 1;
}

}  // namespace

void Range::manage(const ManageRequest& request, std::uint64_t wall_us) {
  if (!initialised() || halted_) return reply(request.id, Outcome::kNoRange);
  if (!raft_.leads()) return reply(request.id, Outcome::kNotLeader);
  const bool any_epoch = std::holds_alternative<EndEpoch>(request.body);
  const Epoch now = descriptor().epoch;
  if (!any_epoch && request.epoch != now) {
    const bool newer =
        request.epoch.conf_ver > now.conf_ver || request.epoch.boundary_ver > now.boundary_ver;
    return newer ? reply(request.id, Outcome::kNewerEpoch) : reply(request.id, stale());
  }
  std::visit(
      [this, &request, wall_us](const auto& body) { manage_body(request.id, body, wall_us); },
      request.body);
}

void Range::manage_body(std::uint64_t id, const SplitAt& split, std::uint64_t wall_us) {
  if (!leads_up_to_date() || !settled() || change_) return reply(id, Outcome::kBusy);
  const std::optional<std::string> key = applier_->machine().split_key(split.hint);
  const Boundary& boundary = descriptor().boundary;
  if (!key || *key <= boundary.start || !boundary.contains(*key) || !split.child) {
    return reply(id, Outcome::kInvalid);
  }
  propose(id, stamped(SplitCommand{descriptor().epoch, *key, split.child}, kOldestLevel, wall_us));
  // Replicate at once: the child cannot elect a leader until followers apply the split.
  raft_.hurry();
  // Stop granting leases to replicas that have not applied the split. They would keep serving keys
  // that now belong to the child range.
  if (granter_ && SKALD_GUARD(Guard::kSplitEndsGrants)) granter_->raise(raft_.last_index());
}

void Range::manage_body(std::uint64_t id, const TransferTo& transfer, std::uint64_t) {
  const Replica* target = descriptor().on(transfer.store);
  if (target == nullptr) return reply(id, Outcome::kInvalid);
  reply(id, refusal(raft_.transfer(target->id)));
}

std::optional<StoreId> Range::successor(
    const std::function<std::uint64_t(StoreId)>& round_trip_us) const {
  if (!raft_.leads()) return std::nullopt;
  std::optional<StoreId> best;
  std::pair<bool, raft::Index> best_rank;
  for (const auto& [replica, progress] : raft_.progress()) {
    const std::optional<StoreId> store = store_of(replica);
    if (!store || replica == id() || !raft_.config().is_voter(replica) || !progress.recently_active)
      continue;
    const std::pair rank(progress.match >= raft_.commit() && round_trip_us(*store) < timing::kFarUs,
                         progress.match);
    if (best && rank <= best_rank) continue;
    best = store;
    best_rank = rank;
  }
  return best;
}

void Range::manage_body(std::uint64_t id, const SetLevel& level, std::uint64_t wall_us) {
  if (level.level > options_.level) return reply(id, Outcome::kInvalid);
  propose(id, stamped(SetLevelCommand{level.level}, level.level, wall_us));
}

void Range::manage_body(std::uint64_t id, const EndEpoch& end, std::uint64_t wall_us) {
  propose(id, stamped(EndEpochCommand{end.epoch, end.bytes}, kOldestLevel, wall_us));
}

/// Returns the id of the store's existing replica, or a new id derived from this leader's term.
ReplicaId Range::replica_for(StoreId store) {
  if (const Replica* there = descriptor().on(store)) return there->id;
  if (ids_term_ != raft_.term()) {
    ids_term_ = raft_.term();
    ids_given_ = 0;
  }
  SKALD_ASSERT(ids_given_ + 1 < kIdsPerTerm);
  const std::uint64_t fresh = raft_.term() * kIdsPerTerm + ++ids_given_;
  std::uint64_t reused = 0;
  for (const Replica& replica : descriptor().replicas) reused = std::max(reused, replica.id.value);
  const ReplicaId id{SKALD_GUARD(Guard::kFreshReplicaId) ? fresh : reused + 1};
  stores_[id] = store;
  return id;
}

void Range::manage_body(std::uint64_t id, const ChangeReplicas& wanted, std::uint64_t) {
  if (!leads_up_to_date() || !settled() || change_) return reply(id, Outcome::kBusy);
  if (wanted.voters.empty()) return reply(id, Outcome::kInvalid);
  Change change;
  change.id = id;
  std::vector<ReplicaId> newcomers;
  const auto take = [&](StoreId store, std::vector<ReplicaId>& into) {
    const bool there = descriptor().on(store) != nullptr;
    into.push_back(replica_for(store));
    if (!there) newcomers.push_back(into.back());
  };
  for (const StoreId store : wanted.voters) take(store, change.voters);
  for (const StoreId store : wanted.learners) {
    if (!wanted.voters.contains(store)) take(store, change.learners);
  }
  const raft::Config now = raft_.config();
  const bool newcomer_votes =
      std::any_of(newcomers.begin(), newcomers.end(), [&change](ReplicaId newcomer) {
        return std::find(change.voters.begin(), change.voters.end(), newcomer) !=
               change.voters.end();
      });
  raft::Refusal refused = raft::Refusal::kNone;
  if (newcomer_votes) {
    std::vector<ReplicaId> learners = now.learners;
    learners.insert(learners.end(), newcomers.begin(), newcomers.end());
    refused = propose_members(now.voters, learners);
  } else {
    change.phase = Change::Phase::kCatchUp;
  }
  if (refused != raft::Refusal::kNone) return reply(id, refusal(refused));
  change_ = std::move(change);
  if (change_->phase == Change::Phase::kCatchUp) continue_change();
}

raft::Refusal Range::propose_members(const std::vector<ReplicaId>& voters,
                                     const std::vector<ReplicaId>& learners) {
  ConfigContext context;
  raft::Config all = raft_.config();
  all.voters.insert(all.voters.end(), voters.begin(), voters.end());
  all.learners.insert(all.learners.end(), learners.begin(), learners.end());
  std::sort(all.voters.begin(), all.voters.end());
  std::sort(all.learners.begin(), all.learners.end());
  for (const ReplicaId member : all.members()) {
    if (const auto store = store_of(member)) context.stores.emplace_back(member, *store);
  }
  const auto last = std::unique(context.stores.begin(), context.stores.end());
  context.stores.erase(last, context.stores.end());
  return raft_.propose_config({voters, learners, encode(context)}).refusal;
}

/// True if the replica's log is complete enough for it to become a voter. Replicas that were
/// learners before this change are checked, too, because a lagging voter could cost the group its
/// quorum.
bool Range::caught_up(ReplicaId replica) const {
  if (replica == id() || raft_.config().is_voter(replica)) return true;
  const auto at = raft_.progress().find(replica);
  return at != raft_.progress().end() &&
         at->second.match + options_.catch_up_entries >= raft_.commit() && at->second.match > 0;
}

/// Tests the new voters before switching to them. Proposes a no-op, and returns true once a
/// majority of them has written it. A joint configuration takes effect as soon as it is appended,
/// and cannot be undone (Raft 6). Without this test, dead or broken new voters could cost the range
/// its quorum.
bool Range::try_voters() {
  if (std::ranges::is_permutation(change_->voters, raft_.config().voters)) return true;
  if (change_->trial == 0) change_->trial = raft_.propose_noop().index;
  const auto has_written = [this](ReplicaId voter) {
    const auto at = raft_.progress().find(voter);
    return voter == id() || (at != raft_.progress().end() && at->second.match >= change_->trial);
  };
  const auto able = static_cast<std::size_t>(std::ranges::count_if(change_->voters, has_written));
  return change_->trial != 0 && 2 * able > change_->voters.size();
}

void Range::tick_change() {
  if (!change_ || change_->phase == Change::Phase::kVoters) return;
  const bool failed_trial = change_->trial != 0 && ++change_->trial_ticks >= options_.trial_ticks;
  // Give up early if a learner that is waiting for promotion has died. Only one membership change
  // can run at a time, so waiting for the timeout would delay the learner's replacement.
  const auto has_died = [this](ReplicaId voter) {
    const auto follower = followers_.find(voter);
    const std::uint64_t silent =
        follower == followers_.end() ? ticks_ : ticks_ - follower->second.heard;
    return !caught_up(voter) && SKALD_GUARD(Guard::kDeadLearnerGivenUp) &&
           std::min<std::uint64_t>(silent, change_->ticks) * timing::kTickUs >= timing::kDeadUs;
  };
  if (++change_->ticks >= options_.catch_up_ticks || failed_trial ||
      std::ranges::any_of(change_->voters, has_died)) {
    end_change(Reply{Outcome::kTimedOut, {}, 0, {}, {}});
    return;
  }
  continue_change();
}

/// Continues a change of members. Called when a configuration was applied, and with every tick.
void Range::continue_change() {
  if (!change_ || !raft_.leads() || !settled()) return;
  if (change_->phase == Change::Phase::kLearners) change_->phase = Change::Phase::kCatchUp;
  if (change_->phase == Change::Phase::kCatchUp) {
    for (const ReplicaId voter : change_->voters) {
      if (!caught_up(voter)) return;
    }
    if (!try_voters()) return;
    const raft::Refusal refused = propose_members(change_->voters, change_->learners);
    if (refused != raft::Refusal::kNone && refused != raft::Refusal::kAlready) {
      // After a temporary refusal, retry with each tick until the change times out.
      if (refusal(refused).outcome == Outcome::kBusy) return;
      end_change(refusal(refused));
      return;
    }
    change_->phase = Change::Phase::kVoters;
    if (refused == raft::Refusal::kNone) return;
  }
  Reply done;
  done.descriptors.push_back(descriptor());
  end_change(std::move(done));
}

void Range::end_change(Reply outcome) {
  const std::uint64_t id = change_->id;
  change_.reset();
  reply(id, std::move(outcome));
}

void Range::flushed(const store::Applied& applied, HoldLimits limits) {
  hold_limits_ = limits;
  if (initialised() && !halted_ && !installing_ && !staged_) maybe_truncate(applied);
}

/// Cuts the log, but keeps entries that are not flushed, or that an active follower is likely to
/// need.
void Range::maybe_truncate(const store::Applied& applied) {
  raft::Index to = applied.index;
  if (!SKALD_GUARD(Guard::kTruncateFlushed)) to = applier_->applied().index;
  if (raft_.log().installing()) return;
  const raft::Index flushed = std::min(to, raft_.stable());
  to = std::min(to - std::min(to, options_.keep_entries), raft_.stable());
  if (options_.hold_bytes > 0 && flushed <= view_.last_index()) {
    // Maximum bytes of the `keep_entries` that stay in memory. The others are kept on disk only.
    constexpr std::size_t kKeptBytes = 64 << 10;
    to = first_within(view_.memory(), to + 1, flushed, kKeptBytes) - 1;
  }
  if (raft_.leads()) {
    for (const auto& [peer, progress] : raft_.progress()) {
      if (options_.hold_bytes > 0 && !advances(peer)) continue;
      const bool near = progress.match + options_.hold_entries >= raft_.last_index();
      if (progress.recently_active && near && progress.match > 0) to = std::min(to, progress.match);
    }
  }
  // Entries may be large, so keep no more bytes in memory than may be in flight to one follower.
  // Older entries stay on disk.
  if (options_.hold_bytes > 0 && flushed <= view_.last_index()) {
    to = first_within(view_.memory(), to + 1, flushed, options_.raft.inflight_bytes_max) - 1;
  }
  const raft::Index erased_to = hold_limits_.erased_to;
  const bool cuts_all = erased_to >= view_.first_index() && erased_to <= flushed &&
                        !is_needed(std::max({to, erased_to, view_.memory().first_index() - 1}));
  if (cuts_all) to = std::max(to, erased_to);
  if (to == 0 || to > view_.last_index()) return;
  if (view_.held_bytes() == 0) held_used_ = ticks_;
  view_.move_to_disk(to);
  cut_held(cuts_all);
}

/// True if a follower that answers lacks this entry.
bool Range::is_needed(raft::Index index) const {
  return raft_.leads() && std::ranges::any_of(followers_, [&](const auto& one) {
           const auto progress = raft_.progress().find(one.first);
           return progress != raft_.progress().end() && progress->second.match < index &&
                  ticks_ - one.second.heard < timing::kErasedLogTicks;
         });
}

/// True if the follower has taken entries lately, or is taking a snapshot.
bool Range::advances(ReplicaId replica) {
  const auto found = followers_.find(replica);
  if (found == followers_.end()) return false;
  Follower& follower = found->second;
  const raft::Index match = raft_.progress().at(replica).match;
  if (std::exchange(follower.match, match) != match || follower.copied_from > match)
    follower.moved = ticks_;
  return ticks_ - follower.moved < timing::kUnusedLogTicks;
}

/// Deletes old log entries from disk once no follower needs them, or they exceed a limit. A
/// follower that is receiving a snapshot needs all entries written during the transfer. If they
/// were deleted, it would need another snapshot, and might never catch up.
void Range::cut_held(bool cuts_all) {
  if (installing_ || staged_ || raft_.log().installing()) return;
  std::erase_if(followers_, [this](const auto& one) {
    return !raft_.progress().contains(one.first) ||
           ticks_ - one.second.heard > timing::kHoldLogTicks;
  });
  raft::Index needed_after =
      view_.last_index() - std::min(view_.last_index(), options_.keep_entries);
  // Entries that no follower lacks are kept only for a change of leader, and get less of the room.
  std::uint64_t room = hold_limits_.bytes / 8;
  for (const auto& [replica, follower] : followers_) {
    const raft::Index has = std::max(raft_.progress().at(replica).match, follower.copied_from);
    if (has + 1 < view_.first_index()) continue;
    needed_after = std::min(needed_after, has);
    if (has + 1 >= view_.memory().first_index()) continue;
    room = hold_limits_.bytes;
    if (advances(replica)) held_used_ = std::max(held_used_, follower.moved);
  }
  std::uint64_t most = std::min(options_.hold_bytes, room);
  if (cuts_all) needed_after = view_.last_index();
  if (ticks_ - held_used_ >= timing::kUnusedLogTicks && SKALD_GUARD(Guard::kUnusedLogCut))
    most = std::min(most, hold_limits_.unused_bytes);
  if (!view_.cut(needed_after, SKALD_GUARD(Guard::kLogHeld) ? most : 0)) return;
  held_used_ = ticks_;
  truncate_ = {view_.first_index() - 1, *view_.term(view_.first_index() - 1)};
}

}  // namespace skald::range
