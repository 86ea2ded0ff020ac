// Handles messages from other stores. Passes each message to its replica, and creates or destroys
// replicas when a message calls for it.
#include <algorithm>

#include "config/base/assert.h"
#include "kv/range/guards.h"
#include "kv/range/store_host.h"
#include "kv/timing.h"

namespace skald::range {
namespace {

constexpr std::size_t kQueriesMax = 1000;

bool makes_a_replica(const raft::Message& message) {
  return std::holds_alternative<raft::Append>(message.body) ||
         std::holds_alternative<raft::Heartbeat>(message.body) ||
         std::holds_alternative<raft::VoteRequest>(message.body);
}

/// A replica that has never had data belongs to no generation; its `conf_ver` is 0.
bool is_other_generation(const Range& range, const Epoch& theirs) {
  return range.epoch().conf_ver != 0 && theirs.conf_ver != 0 &&
         theirs.generation() != range.epoch().generation();
}

}  // namespace

void StoreHost::receive(Packet packet) {
  for (Body& body : packet.bodies) {
    std::visit([this, &packet](auto& one) { on(packet.from, one); }, body);
  }
}

void StoreHost::on(StoreId from, RaftMessage& body) {
  Range* range = find(body.range);
  const ReplicaId to = body.message.to;
  if (range == nullptr) {
    range = make_for(from, body);
    if (range == nullptr) return;
  }
  if (range->id() != to) {
    ++counters_.strays;
    // The message is for a higher replica id than ours, so our replica may have been removed and
    // replaced. Ask whether it is still a member.
    if (range->id() < to) {
      slots_.at(body.range).hints.insert(from);
      ask_membership(*range);
    }
    return;
  }
  const Epoch theirs{body.conf_ver, 0};
  if (is_other_generation(*range, theirs)) {
    ++counters_.strays;
    if (theirs.generation() > range->epoch().generation()) {
      slots_.at(body.range).hints.insert(from);
      ask_membership(*range);
    } else if (range->initialised()) {
      post(from, true,
           MembershipAnswer{body.range, body.message.from, range->descriptor(), 0, false});
    }
    return;
  }
  address(body.range, Received{from, std::move(body.message)});
}

/// Creates an empty replica when a Raft message arrives for a range that this store does not have.
/// The replica gets its data later, from a snapshot or from a split of its parent range.
Range* StoreHost::make_for(StoreId from, const RaftMessage& body) {
  const std::optional<ReplicaId> dead = tombstone(body.range);
  const bool is_removed = dead && *dead >= body.message.to && SKALD_GUARD(Guard::kTombstoneHeld);
  if (ranges_.contains(body.range) || pending_children_.contains(body.range) || is_removed ||
      !makes_a_replica(body.message) || !body.message.to) {
    ++counters_.strays;
    return nullptr;
  }
  std::size_t uninitialised = 0;
  for (const auto& [id, range] : ranges_) uninitialised += range->initialised() ? 0 : 1;
  if (uninitialised >= kMaxUninitialised) {
    ++counters_.refused;
    return nullptr;
  }
  ++counters_.created;
  RangeStart start;
  start.key = key(body.range, body.message.to);
  Range& range = add(std::move(start));
  slots_.at(body.range).maker = from;
  return &range;
}

void StoreHost::ask_membership(RangeId id, const std::set<StoreId>& stores) {
  Range* range = find(id);
  if (range == nullptr) return;
  slots_.at(id).hints = stores;
  ask_membership(*range);
}

void StoreHost::ask_membership(Range& range) {
  const RangeId id = range.key().range;
  Slot& slot = slots_.at(id);
  std::set<StoreId> whom = slot.hints;
  if (slot.maker) whom.insert(slot.maker);
  if (range.initialised()) {
    for (const Replica& replica : range.descriptor().replicas) whom.insert(replica.store);
  } else {
    whom.insert(peers_.begin(), peers_.end());
  }
  whom.erase(store());
  for (const StoreId to : whom) post(to, true, MembershipQuery{id, range.id()});
}

void StoreHost::on(StoreId from, const MembershipQuery& body) {
  Range* range = find(body.range);
  if (range == nullptr) {
    const auto grave = tombstones_.find(body.range);
    if (grave == tombstones_.end()) return;
    post(from, true,
         MembershipAnswer{body.range, body.replica, grave->second.descriptor, 0, false});
    return;
  }
  if (!range->initialised()) return;
  if (!range->leads_up_to_date() || !range->settled() || queries_.size() >= kQueriesMax) {
    post(from, true,
         MembershipAnswer{body.range, body.replica, range->descriptor(), 0,
                          !SKALD_GUARD(Guard::kDestroyProof)});
    return;
  }
  const std::uint64_t id = next_query_++;
  queries_[id] = {from, body.range, body.replica};
  address(body.range, ReadRequest{id, 0, {}});
}

/// Answers other stores' membership queries. Each query first waits for a linearizable read, which
/// proves that this replica is still the leader.
void StoreHost::answer_queries(Range& range, std::vector<RangeReady::Answer>& replies) {
  if (replies.empty()) return;
  for (const RangeReady::Answer& answer : replies) {
    const auto found = queries_.find(answer.id);
    if (found == queries_.end()) continue;
    const Query query = found->second;
    queries_.erase(found);
    const bool sure =
        answer.reply.outcome == Outcome::kDone && range.leads_up_to_date() && range.settled();
    if (!range.initialised()) continue;
    post(query.from, true,
         MembershipAnswer{query.range, query.replica, range.descriptor(), range.raft().term(),
                          sure});
  }
  std::erase_if(replies, [](const RangeReady::Answer& answer) { return answer.id >> 63; });
}

/// True if the answer proves that this replica was removed. All of the following must hold:
/// * The answer comes from a leader that a quorum has confirmed.
/// * Its configuration does not list this replica, and is not joint.
/// * Its configuration is at least as new as this replica's.
/// * Its term is at least the term in which this replica's id was assigned. An earlier leader might
///   simply not know of the replica yet.
bool StoreHost::is_proof(const Range& range, const MembershipAnswer& answer) const {
  if (answer.descriptor.find(range.id()) != nullptr) return false;
  if (!SKALD_GUARD(Guard::kDestroyProof)) return true;
  return answer.confirmed && !config_of(answer.descriptor).joint() &&
         answer.descriptor.epoch.conf_ver >= range.epoch().conf_ver &&
         answer.term >= term_of(range.id());
}

void StoreHost::on(StoreId, const MembershipAnswer& body) {
  Range* range = find(body.range);
  if (range == nullptr || range->id() != body.replica) return;
  if (is_proof(*range, body)) {
    if (range->replayed() && !range->is_installing()) destroy(*range, body.descriptor);
    return;
  }
  Slot& slot = slots_.at(body.range);
  const bool news = body.descriptor.epoch.generation() > range->epoch().generation();
  const std::size_t known = slot.hints.size();
  for (const Replica& replica : body.descriptor.replicas) {
    if (slot.hints.size() < raft::kMembersMax) slot.hints.insert(replica.store);
  }
  if (news || slot.hints.size() > known) ask_membership(*range);
}

void StoreHost::on(StoreId, const SnapshotAck& body) { pending_.acks.push_back(body); }

void StoreHost::on(StoreId, const VisibleReport& body) {
  if (find(body.range) != nullptr) address(body.range, body);
}

void StoreHost::on(StoreId, const LeaseGrant& body) {
  const Range* range = find(body.range);
  if (range != nullptr && range->id() == body.replica) address(body.range, body);
}

SnapshotAck::Status StoreHost::judge_snapshot(const Descriptor& descriptor, ReplicaId to) const {
  using Status = SnapshotAck::Status;
  const auto found = ranges_.find(descriptor.id);
  if (found == ranges_.end() || found->second->id() != to || slots_.at(descriptor.id).dying) {
    return Status::kRefuse;
  }
  if (descriptor.level < kOldestLevel || descriptor.level > options_.range.level)
    return Status::kRefuse;
  const Range& range = *found->second;
  if (descriptor.epoch.generation() < range.epoch().generation()) return Status::kRefuse;
  if (range.is_installing() || !range.replayed() || range.halted()) return Status::kLater;
  if (range.initialised() || term_of(to) != 0) return Status::kNext;
  if (ticks_ - slots_.at(descriptor.id).born >= timing::kAwaitSplitTicks) return Status::kNext;
  for (const auto& [id, other] : ranges_) {
    if (id == descriptor.id || !other->initialised()) continue;
    const Descriptor& parent = other->descriptor();
    const bool behind = parent.epoch.boundary_ver < descriptor.epoch.boundary_ver;
    if (behind && overlap(parent.boundary, descriptor.boundary)) return Status::kLater;
  }
  return Status::kNext;
}

void StoreHost::destroy(Range& range, const Descriptor& last_known) {
  const RangeId id = range.key().range;
  Slot& slot = slots_.at(id);
  if (slot.dying) return;
  slot.dying = true;
  pending_.serve.push_back({id, 0});
  dying_.push_back(id);
  Tombstone& tombstone = tombstones_[id];
  tombstone.highest = std::max(tombstone.highest, range.id());
  tombstone.descriptor = last_known;
  touch(id);
}

void StoreHost::discard(RangeId id, ReplicaId to, raft::Term term, const raft::SnapshotMeta& meta) {
  Range* range = find(id);
  if (range == nullptr || range->id() != to || !range->initialised()) return;
  if (options_.range.serve_lease_us != 0 || range->is_installing() || !range->replayed()) return;
  const raft::Raft& raft = range->raft();
  if (raft.term() != term || meta.term > term || range->halted() || raft.is_ahead()) return;
  const bool has_it = meta.index <= raft.commit() || raft.log().matches(meta.index, meta.term);
  if (has_it && SKALD_GUARD(Guard::kDiscardOnlyBehind)) return;
  range->refuse_reads();
  take(id, pending_);
  Slot& slot = slots_.at(id);
  if (std::exchange(slot.dying, true)) return;
  RangeStart& next = slot.successor.emplace();
  next.key = range->key();
  next.hard_state = {term, raft.vote(), meta.index};
  next.log = raft::MemoryLog(meta.index, meta.term);
  next.discarded_conf_ver = range->epoch().conf_ver;
  dying_.push_back(id);
  ++counters_.discarded;
}

/// Deletes the logs of dying replicas, and writes a Tombstone or Discard in their place. The
/// data store must be flushed first. Otherwise a crash could undo a recent split of such a replica,
/// and the log needed to repeat the split would be gone.
void StoreHost::finish_removals(HostReady& ready) {
  for (const RangeId id : std::exchange(dying_, {})) {
    const Range& range = *ranges_.at(id);
    if (SKALD_GUARD(Guard::kBuryFlushed)) ready.flush = true;
    store::ReplicaWrite write;
    write.who = range.key();
    if (const std::optional<RangeStart>& next = slots_.at(id).successor) {
      const raft::Index index = next->log.last_index();
      write.restart_at = {index, *next->log.term(index)};
      write.hard_state = next->hard_state;
      write.meta = encode(Discard{index, next->discarded_conf_ver});
    } else {
      write.remove = true;
      ready.log.records.push_back({options_.number, tombstone_key(id), encode(tombstones_.at(id))});
    }
    std::erase_if(ready.log.replicas,
                  [&write](const store::ReplicaWrite& other) { return other.who == write.who; });
    ready.log.replicas.push_back(std::move(write));
    issued_.push_back({next_commit_, id, slots_.at(id).instance, 0, true});
  }
}

}  // namespace skald::range
