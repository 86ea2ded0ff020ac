// Elections: pre-votes, votes and leader stickiness. Also answers candidates that were removed from
// the group.
#include <algorithm>

#include "config/base/assert.h"
#include "kv/raft/raft.h"

namespace skald::raft {

/// True if this replica is in contact with a leader, in which case it refuses other candidates
/// (thesis 4.2.3). A broken connection to the leader ends this at once, so that a dead leader can
/// be replaced quickly.
/// As a result, leases cannot assume that no election happens within an election timeout. Instead,
/// a new leader honours the serve leases that the old one granted.
bool Raft::hears_leader() const {
  if (!SKALD_GUARD(Guard::kVoteStickiness)) return false;
  if (leads()) return true;  // CheckQuorum deposes a leader without a quorum
  return leader_ && leader_silence_ < options_.election_ticks && !leader_link_broken_;
}

/// A voter that is being removed may still campaign until its removal is committed. It may be the
/// only replica whose log is recent enough to win (4.2.2). Its own vote does not count then.
bool Raft::may_campaign() const {
  if (log_.installing() || candidacy_ == Candidacy::never) return false;
  if (!SKALD_GUARD(Guard::kRemovedCampaigns)) return config().is_voter(id());
  return configs_.may_vote(id());
}

void Raft::tick_follower() {
  ++election_elapsed_;
  ++leader_silence_;
  if (election_elapsed_ < election_timeout_) return;
  if (!may_campaign()) leader_ = {};  // a learner, too, must not report a dead leader for ever
  campaign();
}

void Raft::campaign() {
  if (leads() || !may_campaign()) return;
  if (disk_stalled()) return;  // this replica could not even store its own vote
  // The timeouts of the others end at twice election_ticks.
  if (candidacy_ == Candidacy::last && election_elapsed_ < 3 * options_.election_ticks) return;
  if (options_.pre_vote && SKALD_GUARD(Guard::kPreVote)) {
    pre_campaign();
  } else {
    start_election(false);
  }
}

/// Asks for pre-votes. If our link to the leader broke, retries quickly until there is a new
/// leader, because replicas that have not yet noticed the failure ignore the request. Ours may be
/// the only log that can win, so a normal retry could leave the group leaderless for a whole
/// election timeout.
void Raft::pre_campaign() {
  const bool leader_is_lost = leader_link_broken_;
  leave_role();
  role_ = Role::kPreCandidate;
  reset_election_timer();
  if (leader_is_lost) {
    leader_link_broken_ = true;
    const auto soon =
        static_cast<std::uint32_t>(random_.between(2, 2 + options_.disconnect_ticks_max));
    election_timeout_ = std::min(election_timeout_, soon);
  }
  event(Event::Kind::kPreCampaign);
  votes_[id()] = true;
  for (ReplicaId voter : config().all_voters()) {
    if (voter == id()) continue;
    send(voter, term_ + 1,
         VoteRequest{.pre = true, .last_index = last_index(), .last_term = log_.last_term()});
  }
  count_votes();
}

/// Becomes a candidate in the next term. The vote requests are sent, and this replica's own vote is
/// counted, only after its log and its vote have been synced, because both must survive a crash.
void Raft::start_election(bool forced) {
  leave_role();
  role_ = Role::kCandidate;
  set_term(term_ + 1, id());
  reset_election_timer();
  event(Event::Kind::kCampaign);
  const bool wait = SKALD_GUARD(Guard::kOwnVoteDurable);
  own_vote_pending_ = wait;
  for (ReplicaId voter : config().all_voters()) {
    if (voter == id()) continue;
    promise(
        voter,
        VoteRequest{.forced = forced, .last_index = last_index(), .last_term = log_.last_term()},
        wait);
  }
  if (wait) return;
  votes_[id()] = true;
  count_votes();
}

void Raft::count_votes() {
  const auto vote = [this](ReplicaId voter) -> std::optional<bool> {
    const auto found = votes_.find(voter);
    if (found == votes_.end()) return std::nullopt;
    return found->second;
  };
  switch (quorum_vote(config(), vote)) {
    case VoteResult::kPending:
      return;
    case VoteResult::kLost:
      become_follower(term_, {});
      return;
    case VoteResult::kWon:
      if (role_ == Role::kPreCandidate) {
        start_election(false);
      } else {
        become_leader();
      }
      return;
  }
}

void Raft::become_leader() {
  SKALD_ASSERT(role_ == Role::kCandidate);
  SKALD_ASSERT(vote_ == id() || !SKALD_GUARD(Guard::kHigherTermYields) ||
               !SKALD_GUARD(Guard::kVoteOnce));
  leave_role();
  role_ = Role::kLeader;
  leader_ = id();
  election_elapsed_ = 0;
  round_ = 0;
  event(Event::Kind::kBecameLeader);
  sync_progress();
  for (auto& [peer, progress] : progress_) progress.recently_active = false;
  own_term_start_ = last_index() + 1;
  append_own(EntryKind::kNoop, nullptr);
  begin_round();
}

void Raft::on_vote_request(const Message& message, const VoteRequest& request) {
  const bool free = vote_ == message.from || (!vote_ && !leader_) ||
                    (request.pre && message.term > term_) || !SKALD_GUARD(Guard::kVoteOnce);
  const bool good =
      log_.up_to_date(request.last_index, request.last_term) || !SKALD_GUARD(Guard::kVoteUpToDate);
  if (!free || !good || !yields_to(message, request)) {
    promise(message.from, VoteResponse{.pre = request.pre, .granted = false}, !request.pre);
    return;
  }
  if (role_ == Role::kPreCandidate) become_follower(term_, {});
  if (request.pre) {
    send(message.from, message.term, VoteResponse{.pre = true, .granted = true});
    return;
  }
  if (vote_ != message.from) set_term(term_, message.from);
  election_elapsed_ = 0;
  promise(message.from, VoteResponse{.pre = false, .granted = true},
          SKALD_GUARD(Guard::kVoteDurable));
}

/// Returns false if this replica should refuse a pre-vote in favour of its own candidacy. When two
/// replicas ask for pre-votes at the same moment, one must withdraw to avoid a split vote. The
/// replica with the more up-to-date log continues; on a tie, the one with the lower id does.
bool Raft::yields_to(const Message& message, const VoteRequest& request) const {
  if (!request.pre || role_ != Role::kPreCandidate) return true;
  const bool better = request.last_index != last_index() || request.last_term != log_.last_term();
  return better || message.from < id();
}

void Raft::on_vote_response(const Message& message, const VoteResponse& response) {
  if (response.pre) {
    if (role_ != Role::kPreCandidate) return;
    if (response.granted && message.term != term_ + 1) return;
  } else if (role_ != Role::kCandidate) {
    return;
  }
  votes_.emplace(message.from, response.granted);
  count_votes();
}

/// Tells a candidate that it is not a member of the group. It was probably removed and never found
/// out.
void Raft::answer_removed(const Message& message) {
  if (!leads() || progress_.contains(message.from)) return;
  if (config().is_member(message.from) || configs_.oldest().config.is_member(message.from)) return;
  if (!SKALD_GUARD(Guard::kRemovedTold)) return;
  send(message.from, Removed{configs_.oldest().index});
}

void Raft::on_removed(const Message& message, const Removed& removed) {
  event(Event::Kind::kToldRemoved, removed.config_index, message.from);
  if (role_ == Role::kFollower) {
    reset_election_timer();
  } else if (!leads()) {
    become_follower(term_, {});
  }
}

}  // namespace skald::raft
