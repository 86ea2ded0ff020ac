// The follower's side: handles the leader's messages, and acks only durable entries.
#include <algorithm>
#include <iterator>

#include "config/base/assert.h"
#include "kv/raft/raft.h"

namespace skald::raft {
namespace {

constexpr std::size_t kTermStartsMax = 32;

/// The first index above `matched` at which `log` has other bytes under the same term; 0 if none is
/// shown. Only voters that were rolled back use a term twice. The entry in `log` may have been
/// committed the first time, even if this replica has not heard of that.
Index first_rewritten(const Log& log, Index matched, const Append& append) {
  const auto bytes = [](const Entry& one) { return one.data ? std::string_view(*one.data) : ""; };
  for (const Entry& entry : append.entries) {
    if (entry.index <= matched || !log.matches(entry.index, entry.term)) continue;
    const Fetch ours = log.entries(entry.index, entry.index + 1, 0);
    if (ours.status == Fetch::Status::kOk && bytes(ours.entries.front()) != bytes(entry) &&
        SKALD_GUARD(Guard::kCommitsCompared))
      return entry.index;
  }
  return 0;
}

}  // namespace

/// Called for each message from this term's leader. Returns false if this replica leads the term
/// itself.
bool Raft::follow(ReplicaId leader) {
  if (leads()) {
    violation(leader);
    return false;
  }
  if (role_ != Role::kFollower || leader_ != leader) {
    if (leader_) violation(leader);
    become_follower(term_, leader);
  }
  election_elapsed_ = 0;
  leader_silence_ = 0;
  if (leader_link_broken_) {
    leader_link_broken_ = false;
    reset_election_timer();
  }
  return true;
}

bool Raft::well_formed(const Message& message, const Append& append) const {
  Term term = append.prev_term;
  Index index = append.prev_index;
  for (const Entry& entry : append.entries) {
    if (entry.index != ++index || entry.term < term || entry.term > message.term) return false;
    term = entry.term;
    if (entry.kind != EntryKind::kConfig) continue;
    if (!entry.data || !decode_config_entry(*entry.data).ok()) return false;
  }
  return true;
}

/// True if a log with this entry cannot hold all our committed entries. Terms never fall within a
/// log, so this also judges entries that we have compacted, or have not committed.
bool Raft::contradicts_commit(Index index, Term term) const {
  const Index known = std::clamp(index, std::min(log_.first_index() - 1, commit_), commit_);
  const Term ours = *log_.term(known);
  return ((index <= known && term > ours) || (index >= known && term < ours)) &&
         SKALD_GUARD(Guard::kCommitsCompared);
}

/// The first index at which the leader lacks an entry that we have committed; 0 if none is shown.
Index Raft::first_contradiction(const Append& append) const {
  if (contradicts_commit(append.prev_index, append.prev_term))
    return std::min(append.prev_index, commit_);
  for (const Entry& entry : append.entries) {
    if (entry.index > commit_) break;
    if (contradicts_commit(entry.index, entry.term)) return entry.index;
  }
  return 0;
}

/// Every leader has all committed entries (5.4.3), unless a quorum was reset to older disks. Then
/// this replica may be the last one with acknowledged data, so it keeps what it has.
void Raft::stop_ahead(ReplicaId leader, Index index) {
  become_follower(term_, {});
  event(Event::Kind::kAhead, index, leader);
  is_ahead_ = true;
}

void Raft::on_append(const Message& message, const Append& append) {
  if (!well_formed(message, append)) {
    violation(message.from);
    return;
  }
  if (!follow(message.from)) return;
  if (const Index at = needs_snapshot_ ? 0 : first_rewritten(log_, matched_, append))
    return stop_ahead(message.from, at);
  if (const Index at = matched_ < commit_ && !needs_snapshot_ ? first_contradiction(append) : 0) {
    // A crash may have cost us a term in which we applied entries. Until the leaders of earlier
    // terms have stepped down, only an entry that the leader has committed is proof.
    if (at <= append.commit || ticks_ > 4 * options_.election_ticks) stop_ahead(message.from, at);
    return;
  }
  if (needs_snapshot_ && SKALD_GUARD(Guard::kNoStateNoAck)) {
    return send(message.from, AppendResponse{.rejected = true,
                                             .rejected_index = append.prev_index,
                                             .hint_index = commit_,
                                             .hint_term = log_.last_term(),
                                             .needs_snapshot = true});
  }
  if (append.prev_index < commit_) {
    // The append starts below our commit index. Ack only as far as it has been compared. That
    // holds for entries of the leader's term, too, because a term may have been used before.
    const Index compared =
        SKALD_GUARD(Guard::kCommitsCompared) ? append.prev_index + append.entries.size() : commit_;
    matched_ = std::max(matched_, std::min(compared, commit_));
    ack_owed_ = true;
    return;
  }
  const bool fits = log_.matches(append.prev_index, append.prev_term) ||
                    (append.prev_index <= last_index() && !SKALD_GUARD(Guard::kPreviousMatches));
  if (fits) {
    accept(append);
  } else {
    reject(message.from, append);
  }
}

void Raft::accept(const Append& append) {
  auto fresh = append.entries.begin();
  const auto agrees = [this](const Entry& entry) {
    if (!SKALD_GUARD(Guard::kAgreeingKept)) return false;
    if (!SKALD_GUARD(Guard::kConflictReplaced)) return entry.index <= last_index();
    return log_.matches(entry.index, entry.term);
  };
  while (fresh != append.entries.end() && agrees(*fresh)) ++fresh;
  if (fresh != append.entries.end()) {
    if (fresh->index <= last_index() && SKALD_GUARD(Guard::kConfigFollowsLog)) {
      configs_.truncate_from(fresh->index);
    }
    append_entries({fresh, append.entries.end()});
  }
  const Index last_new = append.prev_index + append.entries.size();
  matched_ = std::max(matched_, last_new);
  last_ack_ = std::max(last_ack_, std::min(matched_, log_.stable()));
  ack_owed_ = true;
  const Index proven = SKALD_GUARD(Guard::kAppendCommit) ? last_new : last_index();
  commit_to(std::min(append.commit, proven));
}

void Raft::append_entries(std::span<const Entry> entries) {
  std::vector<std::pair<Index, Config>> configs;
  for (const Entry& entry : entries) {
    if (entry.kind != EntryKind::kConfig) continue;
    Result<ConfigEntry> decoded = decode_config_entry(*entry.data);
    SKALD_ASSERT(decoded.ok());
    configs.emplace_back(entry.index, std::move(decoded->config));
  }
  log_.append(entries);
  for (const auto& [index, config] : configs) config_appended(index, config);
}

void Raft::reject(ReplicaId leader, const Append& append) {
  const Index hint = log_.last_not_after(append.prev_index, append.prev_term);
  send(leader, AppendResponse{.rejected = true,
                              .rejected_index = append.prev_index,
                              .hint_index = hint,
                              .hint_term = *log_.term(hint)});
}

/// Acks the entries that match the leader's log and are synced to disk. If only some entries of an
/// Append are synced, they are acked now and the rest when their writes finish.
void Raft::flush_ack() {
  if (!ack_owed_ || role_ != Role::kFollower || !leader_) return;
  const bool synced = SKALD_GUARD(Guard::kAckDurable);
  const Index durable = synced ? std::min(matched_, log_.stable()) : matched_;
  if (durable < matched_ && durable <= last_ack_) return;
  promise(leader_, AppendResponse{.index = durable}, synced);
  last_ack_ = durable;
  ack_owed_ = durable < matched_;
}

void Raft::on_heartbeat(const Message& message, const Heartbeat& heartbeat) {
  if (!follow(message.from)) return;
  if (heartbeat.commit > last_index()) {
    // A heartbeat's commit index never exceeds what we have acked, so our log must have lost
    // entries.
    // Index 1, the group's initial state, is an exception. After a crash, a range that was created
    // by a split lacks it until the parent range has replayed its log.
    if (heartbeat.commit > 1) event(Event::Kind::kEntriesLost, heartbeat.commit, message.from);
    return;
  }
  commit_to(heartbeat.commit);
  if (heartbeat.round == 0) return;
  const bool synced = SKALD_GUARD(Guard::kHeartbeatAckDurable);
  const Index durable = synced ? std::min(matched_, log_.stable()) : matched_;
  promise(message.from, HeartbeatResponse{.round = heartbeat.round, .index = durable}, synced);
}

void Raft::on_install_snapshot(const Message& message, const InstallSnapshot& install) {
  const SnapshotMeta& meta = install.meta;
  if (meta.index == 0 || meta.term > message.term || meta.config.voters.empty()) {
    violation(message.from);
    return;
  }
  if (!follow(message.from)) return;
  if (!needs_snapshot_ && contradicts_commit(meta.index, meta.term))
    return stop_ahead(message.from, std::min(meta.index, commit_));
  if (needs_snapshot_ && meta.index < commit_) return;  // it may lack entries that we have acked
  ack_owed_ = true;
  const bool has_state = !std::exchange(needs_snapshot_, false);
  if (has_state && meta.index <= commit_ && SKALD_GUARD(Guard::kOldSnapshotIgnored)) {
    matched_ = std::max(matched_, meta.index);
    return;
  }
  matched_ = std::max(matched_, meta.index);
  if (meta.index > commit_ && log_.matches(meta.index, meta.term)) {
    commit_to(meta.index);  // the log already has these entries
    return;
  }
  log_.restore(meta);
  configs_.reset(meta.index, meta.config);
  commit_ = meta.index;
  remember_terms();
  event(Event::Kind::kSnapshotRestored, meta.index, message.from);
}

void Raft::commit_to(Index index) {
  if (index <= commit_) return;
  SKALD_ASSERT(index <= last_index());
  const bool config_was_open = config_index() > commit_;
  commit_ = index;
  remember_terms();
  configs_.prune(commit_);
  if (config_was_open && config_index() <= commit_) {
    event(Event::Kind::kConfigCommitted, config_index());
  }
}

void Raft::remember_terms() {
  for (Term known = term_starts_.empty() ? 0 : term_starts_.back().second;
       known < log_.term(commit_).value_or(0); known = term_starts_.back().second) {
    Index first = log_.last_not_after(commit_, known);
    if (*log_.term(first) <= known) ++first;
    term_starts_.emplace_back(first, *log_.term(first));
    if (term_starts_.size() > kTermStartsMax) term_starts_.pop_front();
  }
}

}  // namespace skald::raft
