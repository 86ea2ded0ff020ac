#include "kv/range/store_host.h"

#include <algorithm>

#include "config/base/assert.h"
#include "kv/range/first_replica.h"
#include "kv/range/guards.h"

namespace skald::range {
namespace {

/// The number of ranges whose inputs find a buffer ready.
constexpr std::size_t kSpareInputsMax = 16;

}  // namespace

void StoreHost::touch(RangeId range) {
  const auto at = std::ranges::lower_bound(touched_, range);
  if (at == touched_.end() || *at != range) touched_.insert(at, range);
}

void StoreHost::note_unfinished(RangeId id, const Range& range) {
  const auto at = std::ranges::lower_bound(unfinished_, id);
  const bool is_listed = at != unfinished_.end() && *at == id;
  if (is_listed == range.is_unfinished()) return;
  is_listed ? unfinished_.erase(at) : unfinished_.insert(at, id);
}

Range& StoreHost::add(RangeStart start) {
  const RangeId id = start.key.range;
  std::unique_ptr<Machine> machine = start.state ? options_.make_machine() : nullptr;
  slots_[id] = {next_instance_++, false, ticks_, {}, {}, {}};
  auto& place = ranges_[id];
  place =
      std::make_shared<Range>(options_.range, std::move(start), std::move(machine), random_.fork());
  touch(id);
  note_unfinished(id, *place);
  return *place;
}

Range* StoreHost::find(RangeId range) {
  const auto found = ranges_.find(range);
  return found == ranges_.end() || slots_.at(range).dying ? nullptr : found->second.get();
}

std::optional<ReplicaId> StoreHost::tombstone(RangeId range) const {
  const auto found = tombstones_.find(range);
  if (found == tombstones_.end()) return std::nullopt;
  return found->second.highest;
}

void StoreHost::bootstrap(const Descriptor& descriptor, store::Space space,
                          store::Space local_space) {
  SKALD_ASSERT(!ranges_.contains(descriptor.id));
  const store::Applied at = FirstReplica::kApplied;
  FirstReplica first = first_replica(descriptor, store(), options_.number, space, local_space);
  store::DataBatch batch;
  batch.replicas.push_back(first.record);
  batch.applied.emplace_back(descriptor.id, at);
  pending_.data.push_back(std::move(batch));
  pending_.flush = true;
  pending_.log.replicas.push_back(first.log);
  add({first.log.who, *first.log.hard_state, raft::MemoryLog(at.index, at.term),
       RangeStart::State{std::move(first.record), at, descriptor}, 0});
}

void StoreHost::address(RangeId range, Input input) {
  Slot& slot = slots_.at(range);
  if (slot.dying) return;
  if (slot.inputs.empty()) {
    addressed_.push_back(range);
    if (!spare_inputs_.empty()) {
      slot.inputs.swap(spare_inputs_.back());
      spare_inputs_.pop_back();
    }
  }
  slot.inputs.push_back(std::move(input));
}

/// Leaves out the inputs of replicas that were destroyed or replaced meanwhile.
void StoreHost::take_inputs(InputsByRange& all) {
  for (auto& [id, inputs] : all) {
    reuse<kReusedBytes / kSpareInputsMax>(inputs);
    if (inputs.capacity() > 0 && spare_inputs_.size() < kSpareInputsMax)
      spare_inputs_.push_back(std::move(inputs));
  }
  all.clear();
  for (const RangeId id : addressed_) {
    const auto slot = slots_.find(id);
    if (slot == slots_.end() || slot->second.dying || slot->second.inputs.empty()) continue;
    all.emplace_back(id, std::exchange(slot->second.inputs, {}));
    touch(id);
  }
  addressed_.clear();
}

void StoreHost::step_ranges() {
  InputsByRange all;
  take_inputs(all);
  for (const auto& [id, inputs] : all) {
    for (const Input& input : inputs) step(*ranges_.at(id), input);
  }
}

void StoreHost::tick(std::uint64_t now_us, std::uint64_t wall_us) {
  ++ticks_;
  wall_us_ = wall_us;
  for (const auto& [id, range] : ranges_) address(id, Ticked{now_us});
}

void StoreHost::store_disconnected(StoreId store) {
  for (const auto& [id, range] : ranges_) address(id, Disconnected{store});
}

/// If the range is not here, answers the request with kNoRange and returns false.
bool StoreHost::can_ask(RangeId range, std::uint64_t request) {
  if (find(range) != nullptr) return true;
  pending_.replies.push_back({request, Reply{Outcome::kNoRange, {}, 0, {}, {}}});
  return false;
}

void StoreHost::request(RangeId id, DataRequest request) {
  if (can_ask(id, request.id)) address(id, Timed<DataRequest>{std::move(request), wall_us_});
}

void StoreHost::read(RangeId id, const ReadRequest& request) {
  if (can_ask(id, request.id)) address(id, request);
}

void StoreHost::manage(RangeId id, ManageRequest request) {
  if (can_ask(id, request.id)) address(id, Timed<ManageRequest>{std::move(request), wall_us_});
}

void StoreHost::logged(std::uint64_t commit) {
  const auto first = std::ranges::lower_bound(issued_, commit, {}, &Issued::commit);
  auto last = first;
  for (; last != issued_.end() && last->commit == commit; ++last) logged(*last);
  issued_.erase(first, last);
}

void StoreHost::logged(const Issued& issued) {
  const auto slot = slots_.find(issued.range);
  if (slot == slots_.end() || slot->second.instance != issued.instance) return;
  Range& range = *ranges_.at(issued.range);
  if (!issued.destroyed) {
    if (slot->second.dying) return;
    if (issued.write_number != 0) range.written(issued.write_number);
    note_unfinished(issued.range, range);
    return touch(issued.range);
  }
  if (range.initialised()) {
    store::DataBatch batch;
    batch.destroy(range.applier().record());
    pending_.data.push_back(std::move(batch));
  }
  std::erase_if(queries_, [&issued](const auto& item) {
    return item.second.range == issued.range;  // the range can no longer answer
  });
  if (slot->second.successor) {
    Slot old = std::move(slot->second);
    add(std::move(*old.successor));
    for (Input& input : old.inputs) address(issued.range, std::move(input));
    return;
  }
  ++counters_.destroyed;
  ranges_.erase(issued.range);
  std::erase(unfinished_, issued.range);
  slots_.erase(slot);
}

void StoreHost::flushed(RangeId id, const store::Applied& applied, HoldLimits limits) {
  if (Range* range = find(id)) {
    range->flushed(applied, limits);
    touch(id);
  }
}

void StoreHost::fetched(const store::ReplicaKey& key, std::vector<raft::Entry> entries) {
  Range* range = find(key.range);
  if (range == nullptr || range->key() != key) return;
  if (!entries.empty()) touch(key.range);  // after a failed read, retry with the next tick
  range->fetched(std::move(entries));
}

void StoreHost::published(RangeId id, raft::Index index) {
  if (Range* range = find(id)) {
    range->published(index);
    touch(id);
  }
}

void StoreHost::surrender() {
  for (const auto& [id, range] : ranges_) {
    if (slots_.at(id).dying) continue;
    range->surrender();
    touch(id);
  }
}

void StoreHost::repeat_intents() {
  for (const auto& [id, range] : ranges_) {
    if (slots_.at(id).dying) continue;
    range->repeat_intents();
    touch(id);
  }
}

bool StoreHost::may_serve(RangeId id, std::uint64_t now_us) {
  const Range* range = find(id);
  return range != nullptr && now_us < range->serve_until_us();
}

void StoreHost::snapshot_arrived(RangeId id, ReplicaId to, ReplicaId from, raft::Term term,
                                 StagedSnapshot staged) {
  Range* range = find(id);
  if (range == nullptr || range->id() != to) {
    for (const store::Extent& extent : staged.record.extents) {
      pending_.abandon.push_back(extent.space);
    }
    pending_.abandon.push_back(staged.record.local_space);
    return;
  }
  range->step_snapshot(from, term, std::move(staged), options_.make_machine());
  take(id, pending_);
}

void StoreHost::snapshot_progress(RangeId id, ReplicaId to) {
  if (Range* range = find(id)) range->snapshot_progress(to);
}

void StoreHost::snapshot_finished(RangeId id, ReplicaId to, raft::Index index, bool ok) {
  if (Range* range = find(id)) {
    range->snapshot_finished(to, index, ok);
    touch(id);
  }
}

std::vector<RangeId> StoreHost::to_rebuild() const {
  std::vector<RangeId> all;
  for (const RangeId id : unfinished_) {
    if (ranges_.at(id)->needs_rebuild() && !slots_.at(id).dying) all.push_back(id);
  }
  return all;
}

std::vector<RangeId> StoreHost::to_apply(std::vector<RangeId> spare) const {
  std::vector<RangeId> all = std::move(spare);
  all.clear();
  for (const RangeId id : unfinished_) {
    const Range& range = *ranges_.at(id);
    if (range.has_entries() && !slots_.at(id).dying && !range.halted()) all.push_back(id);
  }
  return all;
}

store::DataBatch& StoreHost::apply(RangeId id, std::size_t bytes_max,
                                   const std::function<store::Space()>& allocate) {
  Range& range = *ranges_.at(id);
  applied_.clear();
  range.apply(bytes_max, applied_);
  note_unfinished(id, range);
  touch(id);
  if (applied_.split) split(range, std::move(*applied_.split), applied_.batch, allocate);
  return applied_.batch;
}

/// True if a split should create the child's replica on this store. False if that replica has
/// or has had data from a snapshot, or has been destroyed or replaced; in that case the caller
/// discards the child's half of the parent's data.
bool StoreHost::wants_child(RangeId child, ReplicaId replica) {
  const auto grave = tombstones_.find(child);
  if (grave != tombstones_.end() && grave->second.highest >= replica &&
      SKALD_GUARD(Guard::kTombstoneHeld)) {
    return false;
  }
  const auto there = ranges_.find(child);
  if (there == ranges_.end()) return true;
  const Range& waiting = *there->second;
  if (waiting.raft().last_index() > 0 && SKALD_GUARD(Guard::kChildKeepsDiscard)) return false;
  return waiting.id() == replica && !waiting.initialised() && !waiting.is_installing() &&
         !slots_.at(child).dying;
}

void StoreHost::split(Range& parent, SplitOff split, store::DataBatch& batch,
                      const std::function<store::Space()>& allocate) {
  const Descriptor& child = split.child;
  const Replica* own = child.on(store());
  if (own == nullptr || !wants_child(child.id, own->id)) {
    ++counters_.splits_void;
    for (const store::Extent& extent : split.extents) {
      batch.garbage.push_back({extent.space, extent.interval});
    }
    return;
  }
  ++counters_.splits;
  RangeStart start;
  start.key = key(child.id, own->id);
  start.hard_state = {1, {}, 1};
  start.log = raft::MemoryLog(1, 1);
  const auto pending_child = pending_children_.find(child.id);
  if (pending_child != pending_children_.end() && SKALD_GUARD(Guard::kChildKeepsLog)) {
    start.hard_state = pending_child->second.found.log.hard_state;
    start.log = log_of(pending_child->second.found);
    start.replay_to = replay_floor(start.key);
    start.hard_state.commit = std::max(start.hard_state.commit, start.replay_to);
  } else {
    const auto there = ranges_.find(child.id);
    if (there != ranges_.end()) {
      const raft::Raft& voted = there->second->raft();
      if (voted.term() >= 1 && SKALD_GUARD(Guard::kChildKeepsVote)) {
        start.hard_state = {voted.term(), voted.vote(), 1};
      }
    }
    store::ReplicaWrite write;
    write.who = start.key;
    write.restart_at = {1, 1};
    write.hard_state = start.hard_state;
    write.meta = encode(Birth{parent.key().range, parent.id(), split.index});
    births_.push_back(std::move(write));
  }
  pending_children_.erase(child.id);
  store::ReplicaRecord record{child.id, own->id, allocate(), std::move(split.extents),
                              encode(child)};
  for (auto& [name, value] : split.local) {
    batch.put(record.local_space, std::move(name), std::move(value));
  }
  batch.replicas.push_back(record);
  batch.applied.emplace_back(child.id, store::Applied{1, 1});
  start.state = RangeStart::State{std::move(record), {1, 1}, child};
  const bool led = parent.leads();
  Range& range = add(std::move(start));
  if (led) range.campaign();
}

void StoreHost::post(StoreId to, bool control, Body body) {
  Packet& packet = outbox_[{to, control}];
  packet.from = store();
  packet.to = to;
  packet.control = control;
  packet.bodies.push_back(std::move(body));
}

/// Adds the Ready of one range to that of the store.
void StoreHost::take(RangeId id, HostReady& ready) {
  Range& range = *ranges_.at(id);
  const Slot& slot = slots_.at(id);
  RangeReady& from = range.ready();
  note_unfinished(id, range);
  if (!slot.dying) take(range, slot.instance, from, ready);
  from.clear();
}

void StoreHost::take(Range& range, std::uint64_t instance, RangeReady& from, HostReady& ready) {
  const RangeId id = range.key().range;
  if (from.serve_until_us) ready.serve.push_back({id, *from.serve_until_us});
  if (from.report) {
    const LeaseHolder::Report& report = from.report->report;
    post(from.report->leader, true,
         VisibleReport{id, range.id(), range.raft().term(), report.number, report.visible});
  }
  for (const RangeReady::Grant& grant : from.grants) {
    post(grant.to, true,
         LeaseGrant{id, grant.replica, range.raft().term(), grant.number, grant.duration_us});
  }
  for (RangeReady::Message& message : from.messages) {
    const bool control = raft::is_control(message.message);
    post(message.to, control, RaftMessage{id, range.epoch().conf_ver, std::move(message.message)});
  }
  if (from.install) {
    store::DataBatch batch;
    const StagedSnapshot& staged = *from.install;
    const store::ReplicaRecord old =
        range.initialised() ? range.applier().record() : store::ReplicaRecord{};
    batch.install(old, staged.record, {staged.meta.index, staged.meta.term});
    ready.data.push_back(std::move(batch));
    if (SKALD_GUARD(Guard::kInstallFlushed)) ready.flush = true;
  }
  if (from.abandon) {
    for (const store::Extent& extent : from.abandon->record.extents) {
      ready.abandon.push_back(extent.space);
    }
    ready.abandon.push_back(from.abandon->record.local_space);
  }
  if (from.log) {
    ready.log.replicas.push_back(std::move(*from.log));
    issued_.push_back({next_commit_, id, instance, from.write_number, false});
  }
  if (from.fetch) {
    ready.fetches.push_back({range.key(), *from.fetch, range.durable_log().first_index()});
  }
  answer_queries(range, from.replies);
  for (auto& answer : from.replies) ready.replies.push_back(std::move(answer));
  for (auto& effect : from.effects) ready.effects.push_back({id, std::move(effect)});
  for (const raft::SnapshotRequest& request : from.snapshots) {
    const std::optional<StoreId> to = range.store_of(request.to);
    if (to) ready.snapshots.push_back({id, range.id(), request, *to});
  }
  for (const raft::Event& event : from.events) ready.events.push_back({id, range.id(), event});
  if (from.ask_membership) ask_membership(range);
  if (range.removed() && !range.leads() && range.replayed()) destroy(range, range.descriptor());
}

void StoreHost::take_ready(HostReady& ready) {
  if (!pending_.empty()) std::swap(ready, pending_);
  for (store::ReplicaWrite& birth : births_) ready.log.replicas.push_back(std::move(birth));
  births_.clear();
  if (!dying_.empty()) finish_removals(ready);
  // A group commit may contain only one write per replica. If this commit already has a write for a
  // replica (such as its creation by a split), defer its other writes to the next commit.
  std::vector<RangeId> later;
  for (const store::ReplicaWrite& write : ready.log.replicas) later.push_back(write.who.range);
  taking_.swap(touched_);
  for (const RangeId id : taking_) {
    if (!ranges_.contains(id)) continue;
    if (std::ranges::find(later, id) != later.end()) {
      touch(id);
    } else {
      take(id, ready);
    }
  }
  taking_.clear();
  for (auto&& [to, packet] : outbox_) ready.packets.push_back(std::move(packet));
  outbox_.clear();
  if (!ready.log.empty()) ready.commit = next_commit_++;
}

}  // namespace skald::range
