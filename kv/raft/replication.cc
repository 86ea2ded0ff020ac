// The leader's side: replicates its log, counts acks, commits, and sends heartbeats.
#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "kv/raft/raft.h"

namespace skald::raft {
namespace {

/// The maximum number of unanswered heartbeat rounds whose send times we keep for lease_anchor().
constexpr std::size_t kRoundStampsMax = 64;
/// When a proposal is checked against uncommitted_bytes_max, its size is capped at this value.
/// Otherwise a steady stream of small proposals could starve a large one.
constexpr std::size_t kProposalCountsMax = 8u << 20;
/// The assumed minimum disk throughput, in bytes per tick. The timeout for a stalled disk is
/// extended by the time needed to write the uncommitted bytes at this rate.
constexpr std::size_t kWrittenPerTick = 2u << 20;
/// With Options::thrifty, some followers get their entries late and in batches. This limits the
/// size of a batch; larger ones would save nothing.
constexpr std::size_t kDeferredBytesMax = 256u << 10;

}  // namespace

void Raft::tick_leader() {
  // Ticks come in bursts in a store's idle mode. One round is enough for a burst, and CheckQuorum
  // does not count the rest of it, because idle followers answer late.
  const bool is_begun = std::ranges::any_of(pending_.messages, [this](const Message& message) {
    const auto* heartbeat = std::get_if<Heartbeat>(&message.body);
    return heartbeat != nullptr && heartbeat->round != 0 && message.term == term_;
  });
  ++heartbeat_elapsed_;
  if (!is_begun) ++election_elapsed_;
  if (disk_stalled()) {
    // Step down. A leader that cannot write may still commit through its followers, but cannot
    // serve requests.
    step_down(Event::Kind::kDiskStalled, true);
    return;
  }
  if (election_elapsed_ >= options_.election_ticks) {
    election_elapsed_ = 0;
    if (!quorum_is_active() && SKALD_GUARD(Guard::kCheckQuorum)) {
      step_down(Event::Kind::kLostQuorum, false);
      return;
    }
  }
  update_anchor();  // leases are granted on ticks, perhaps in the burst that brought the answers
  tick_transfer();
  tick_snapshots();
  tick_departing();
  const bool beats = heartbeat_elapsed_ >= options_.heartbeat_ticks;
  // With Options::thrifty, entries are held back from followers that the last commit did not need.
  // Send them now if a heartbeat is due or an entry is still uncommitted. That lets these followers
  // step in when one of the usual followers is slow.
  if (beats || commit_ < last_index()) release_deferred();
  if (!beats) return;
  heartbeat_elapsed_ = 0;
  if (!is_begun) begin_round();
}

void Raft::release_deferred() {
  released_ = last_index();
  unreleased_bytes_ = 0;
}

void Raft::hurry() {
  release_deferred();
  urgent_ = last_index();
}

bool Raft::disk_stalled() const {
  const std::optional<std::uint64_t> issued = log_.oldest_write_tick();
  const std::uint64_t timeout = options_.disk_stall_ticks + uncommitted_bytes_ / kWrittenPerTick;
  return issued && ticks_ - *issued > timeout && SKALD_GUARD(Guard::kDiskStall);
}

void Raft::tick_snapshots() {
  for (auto& [peer, progress] : progress_) {
    if (progress.flow != Progress::Flow::kSnapshot) continue;
    if (++progress.snapshot_ticks < options_.snapshot_ticks) continue;
    if (SKALD_GUARD(Guard::kLostSnapshot)) progress.become_probe(progress.match + 1);
  }
}

void Raft::step_down(Event::Kind why, bool hand_over_first) {
  event(why);
  if (hand_over_first) {
    for (auto& [peer, progress] : progress_) send_commit(peer, progress);
    hand_over();
  }
  become_follower(term_, {});
}

bool Raft::quorum_is_active() {
  const auto active = [this](ReplicaId voter) -> std::optional<bool> {
    if (voter == id() || progress_.at(voter).recently_active) return true;
    return std::nullopt;
  };
  const bool won = quorum_vote(config(), active) == VoteResult::kWon;
  for (auto& [peer, progress] : progress_) progress.recently_active = false;
  return won;
}

Refusal Raft::refuses_proposal(std::size_t bytes) const {
  if (!leads()) return Refusal::kNotLeader;
  if (transferee_ && SKALD_GUARD(Guard::kTransferStops)) return Refusal::kTransferring;
  if (bytes > options_.entry_bytes_max) return Refusal::kTooLarge;
  // If all entries are committed, accept the proposal regardless of uncommitted_bytes_max.
  // Otherwise an entry larger than that limit could never be proposed.
  const std::size_t counts = std::min(bytes, kProposalCountsMax);
  if (uncommitted_bytes_ > 0 && uncommitted_bytes_ + counts > options_.uncommitted_bytes_max &&
      SKALD_GUARD(Guard::kUncommittedLimit)) {
    return Refusal::kOverloaded;
  }
  return Refusal::kNone;
}

Proposal Raft::propose(Payload command) {
  const std::size_t bytes = kEntryOverheadBytes + (command ? command->size() : 0);
  const Refusal refusal = refuses_proposal(bytes);
  if (refusal != Refusal::kNone) return {refusal, 0, 0};
  append_own(EntryKind::kCommand, std::move(command));
  return {Refusal::kNone, last_index(), term_};
}

Proposal Raft::propose_noop() {
  const Refusal refusal = refuses_proposal(kEntryOverheadBytes);
  if (refusal != Refusal::kNone) return {refusal, 0, 0};
  append_own(EntryKind::kNoop, nullptr);
  return {Refusal::kNone, last_index(), term_};
}

void Raft::append_own(EntryKind kind, Payload data) {
  const Entry entry{term_, last_index() + 1, kind, std::move(data)};
  uncommitted_.push_back({entry.index, entry.bytes()});
  uncommitted_bytes_ += entry.bytes();
  unreleased_bytes_ += entry.bytes();
  append_entries({&entry, 1});
  if (kind != EntryKind::kCommand) hurry();
  if (unreleased_bytes_ >= kDeferredBytesMax) release_deferred();
}

/// Begins a heartbeat round. Heartbeats have no log consistency check, so the commit index sent to
/// each follower is capped at that follower's match index.
void Raft::begin_round() {
  ++round_;
  heartbeat_elapsed_ = 0;
  round_stamps_.emplace_back(round_, now_);
  if (round_stamps_.size() > kRoundStampsMax) round_stamps_.pop_front();
  reads_.assign_round(round_);
  for (auto& [peer, progress] : progress_) {
    const Index commit =
        SKALD_GUARD(Guard::kHeartbeatCommit) ? std::min(progress.match, commit_) : commit_;
    progress.sent_commit = std::max(progress.sent_commit, commit);
    send(peer, Heartbeat{.round = round_, .commit = commit});
  }
}

void Raft::on_append_response(const Message& message, const AppendResponse& response) {
  const auto found = progress_.find(message.from);
  if (!leads() || found == progress_.end()) return;
  Progress& progress = found->second;
  progress.recently_active = true;
  if (!response.rejected) {
    acked(message.from, progress, response.index);
    return;
  }
  if (response.needs_snapshot) {
    if (SKALD_GUARD(Guard::kVoidAcksForgotten)) progress.forget();
    // A new leader may not know yet that this entry is committed. If its quorum needs this
    // follower, it would never find out, and all its snapshots would be too old.
    if (log_.matches(response.hint_index, response.hint_term) && SKALD_GUARD(Guard::kCommitLearned))
      commit_to(response.hint_index);
    return;
  }
  // The hint is the follower's last entry that may match. Go further back, to our last entry whose
  // term is not above the hint's.
  const Index hint = log_.last_not_after(response.hint_index, response.hint_term);
  progress.rejected(response.rejected_index, hint);
}

void Raft::on_heartbeat_response(const Message& message, const HeartbeatResponse& response) {
  const auto found = progress_.find(message.from);
  if (!leads() || found == progress_.end()) return;
  if (response.round > round_) {
    violation(message.from);
    return;
  }
  Progress& progress = found->second;
  progress.recently_active = true;
  progress.acked_round = std::max(progress.acked_round, response.round);
  // On a thin link the probe may still be under way, so it is repeated without its entries.
  if (response.round > progress.probe_round && std::exchange(progress.probe_sent, false))
    progress.repeats_probe = progress.flow == Progress::Flow::kProbe;
  // If Appends are in flight but none was acked during a whole heartbeat round, one may be lost.
  // Send an empty Append, which the follower rejects if its log has a gap.
  progress.poke = progress.flow == Progress::Flow::kReplicate && !progress.inflights.empty() &&
                  progress.match == progress.match_at_heartbeat && SKALD_GUARD(Guard::kLostAppend);
  progress.match_at_heartbeat = progress.match;
  if (response.index > progress.match) acked(message.from, progress, response.index);
}

void Raft::acked(ReplicaId peer, Progress& progress, Index index) {
  if (index > last_index()) {
    violation(peer);
    return;
  }
  const bool news = progress.acked(index);
  switch (progress.flow) {
    case Progress::Flow::kProbe:
      if (news || index == progress.match) progress.become_replicate();
      break;
    case Progress::Flow::kSnapshot:
      // If our log has all entries that the follower lacks, do not wait for snapshot_finished().
      if (progress.match + 1 >= log_.first_index()) progress.become_replicate();
      break;
    case Progress::Flow::kReplicate:
      break;
  }
  if (!news) return;
  continue_transfer();
  maybe_commit();
}

/// Commits the entries that a quorum has acked (5.3, 5.4.2). A leader may count only entries of its
/// own term.
void Raft::maybe_commit() {
  if (commit_ == last_index()) return;
  const Index own = SKALD_GUARD(Guard::kLeaderCountsSynced) ? log_.stable() : last_index();
  const auto reached = [this, own](ReplicaId voter) {
    return voter == id() ? own : progress_.at(voter).match;
  };
  const Index index = SKALD_GUARD(Guard::kCommitQuorum) ? quorum_reached(config(), reached) : own;
  if (index <= commit_) return;
  if (log_.term(index) != term_ && SKALD_GUARD(Guard::kCommitOwnTerm)) return;
  commit_to(index);
  for (auto& [peer, progress] : progress_) {
    const bool was_deferred = progress.deferred;
    progress.deferred = options_.thrifty && progress.match < index;
    if (progress.deferred && !was_deferred) deferred_at_ = now_;
  }
  while (!uncommitted_.empty() && uncommitted_.front().last <= commit_) {
    uncommitted_bytes_ -= uncommitted_.front().bytes;
    uncommitted_.pop_front();
  }
  release_early_reads();
  config_committed();
}

/// Sends all pending messages once per burst of inputs, so that many proposals travel in one
/// Append.
void Raft::flush_leader() {
  maybe_commit();  // a new configuration may need fewer acks
  if (!leads()) return;
  update_anchor();
  release_reads();
  if (reads_.wants_round() && reads_.waiting.front().round == 0) {
    begin_round();
    release_reads();
  }
  for (auto& [peer, progress] : progress_) replicate_to(peer, progress);
  forget_departed();
}

void Raft::replicate_to(ReplicaId peer, Progress& progress) {
  bool sent = false;
  const Index due = progress.deferred ? released_ : last_index();
  while (progress.next <= due && send_append(peer, progress, false)) sent = true;
  const bool probe = progress.flow == Progress::Flow::kProbe && progress.match < last_index();
  if (!sent && (probe || progress.poke)) send_append(peer, progress, true);
  if (!options_.thrifty || progress.sent_commit < urgent_) send_commit(peer, progress);
}

bool Raft::send_append(ReplicaId peer, Progress& progress, bool even_empty) {
  const bool poke = even_empty && progress.poke;
  if (!poke && !progress.may_send(options_)) return false;
  const Index prev = progress.next - 1;
  const std::optional<Term> prev_term = log_.term(prev);
  if (!prev_term) {
    ask_for_snapshot(peer, progress);
    return false;
  }
  Append append{prev, *prev_term, commit_, {}};
  if (!poke && !std::exchange(progress.repeats_probe, false) && progress.next <= last_index()) {
    Fetch fetch = log_.entries(progress.next, last_index() + 1, options_.append_bytes_max);
    if (fetch.status == Fetch::Status::kCompacted) ask_for_snapshot(peer, progress);
    if (fetch.status != Fetch::Status::kOk) return false;
    append.entries = std::move(fetch.entries);
  }
  std::size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.bytes();
  const Index last = prev + append.entries.size();
  progress.poke = false;
  progress.probe_round = round_;
  progress.sent(last, bytes);
  progress.sent_commit = std::max(progress.sent_commit, std::min(commit_, last));
  send(peer, std::move(append));
  return true;
}

void Raft::ask_for_snapshot(ReplicaId peer, Progress& progress) {
  if (!progress.recently_active) return;  // do not send to followers that do not answer
  // The snapshot would hide that the follower has committed other entries than those that we have
  // compacted. These probes show it (Raft::on_append()).
  for (const auto& [index, term] : term_starts_) {
    if (index > progress.match && SKALD_GUARD(Guard::kTermsOutliveLog))
      send(peer, Append{index, term, index, {}});
  }
  progress.become_snapshot();
  pending_.snapshots.push_back({peer, term_});
}

/// Tells a follower the new commit index at once, not with the next heartbeat. If the follower has
/// not yet acked that index, an empty Append is used, because a Heartbeat does not check that the
/// logs match.
void Raft::send_commit(ReplicaId peer, Progress& progress) {
  const Index sent = progress.next - 1;
  const bool is_ahead = progress.flow == Progress::Flow::kReplicate && progress.match < commit_ &&
                        log_.term(sent) && SKALD_GUARD(Guard::kCommitAhead);
  const Index commit = std::min(is_ahead ? sent : progress.match, commit_);
  if (commit <= progress.sent_commit) return;
  progress.sent_commit = commit;
  if (commit > progress.match) return send(peer, Append{sent, *log_.term(sent), commit_, {}});
  send(peer, Heartbeat{.round = 0, .commit = commit});
}

void Raft::snapshot_progress(ReplicaId to) {
  const auto found = progress_.find(to);
  if (found != progress_.end()) found->second.snapshot_ticks = 0;
}

/// Probing resumes only when the follower answers the next heartbeat. After a successful transfer,
/// that gives the follower time to install the snapshot. After a failure, it prevents an immediate
/// retry.
void Raft::snapshot_finished(ReplicaId to, Index index, bool ok) {
  const auto found = progress_.find(to);
  if (found == progress_.end() || found->second.flow != Progress::Flow::kSnapshot) return;
  Progress& progress = found->second;
  progress.become_probe(ok ? index + 1 : progress.match + 1);
  progress.next = std::min(progress.next, last_index() + 1);
  progress.probe_sent = true;
  progress.probe_round = round_;
}

}  // namespace skald::raft
