#include "kv/range/range.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "config/base/assert.h"
#include "kv/range/guards.h"

namespace skald::range {
namespace {

/// The maximum number of replies that wait until their command is visible on all lease holders. At
/// this limit, new requests are answered with kBusy.
constexpr std::size_t kHeldMax = 100'000;

raft::Options with_id(raft::Options options, ReplicaId id) {
  options.id = id;
  return options;
}

/// `last` is the last index of the log. Without a state, it is 0 except after StoreHost::discard().
raft::Restart restart_of(const RangeStart& start, raft::Index last) {
  raft::Restart restart;
  restart.hard_state = {start.hard_state.term, start.hard_state.vote, start.hard_state.commit};
  if (start.state) {
    restart.applied = start.state->applied.index;
    restart.config = config_of(start.state->descriptor);
  } else if (start.has_lost_data) {
    restart.applied = start.hard_state.commit;
  } else {
    restart.applied = last;
    restart.needs_snapshot = last > 0;
  }
  return restart;
}

}  // namespace

Range::Range(const RangeOptions& options, RangeStart start, std::unique_ptr<Machine> machine,
             Random random)
    : options_(options),
      key_(start.key),
      replay_to_(start.replay_to),
      discarded_conf_ver_(start.discarded_conf_ver),
      view_(std::move(start.log)),
      raft_(with_id(options.raft, key_.replica), view_, restart_of(start, view_.last_index()),
            random) {
  if (start.state) {
    SKALD_ASSERT(machine != nullptr);
    for (const Replica& replica : start.state->descriptor.replicas) {
      stores_[replica.id] = replica.store;
    }
    for (raft::Index index = start.state->applied.index + 1; index <= view_.last_index();) {
      const raft::Fetch fetch = view_.entries(index, view_.last_index() + 1, 1 << 20);
      for (const raft::Entry& entry : fetch.entries) learn_stores(entry);
      index += fetch.entries.size();
    }
    applier_ =
        std::make_unique<Applier>(std::move(machine), start.state->record, start.state->applied,
                                  start.state->descriptor, options_.level);
    rebuilding_ = true;
    was_member_ = descriptor().find(id()) != nullptr;
    applier_->machine().rebuild_start();
  }
  if (start.has_lost_data) campaign_last();
}

std::optional<StoreId> Range::store_of(ReplicaId replica) const {
  const auto found = stores_.find(replica);
  if (found == stores_.end()) return std::nullopt;
  return found->second;
}

void Range::learn_stores(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kConfig) return;
  const Result<raft::ConfigEntry> decoded = raft::decode_config_entry(*entry.data);
  if (!decoded.ok()) return;
  const Result<ConfigContext> context = decode_config_context(decoded->context);
  if (!context.ok()) return;
  for (const auto& [replica, store] : context->stores) stores_[replica] = store;
}

void Range::tick(std::uint64_t now_us) {
  if (halted_) return;
  raft_.tick(now_us);
  disk_.tick(raft_.last_index(), raft_.stable(), raft_.commit());
  ++ticks_;
  if (view_.held_bytes() > 0) cut_held();
  if (serves()) tick_serve(now_us);
  tick_change();
  tick_membership();
}

/// If no leader has been heard for ask_ticks, asks other stores whether this replica is still a
/// member.
void Range::tick_membership() {
  if (raft_.leads()) leaderless_ticks_ = 0;
  if (++leaderless_ticks_ < options_.ask_ticks) return;
  leaderless_ticks_ = 0;
  pending_.ask_membership = true;
}

void Range::step(StoreId from, const raft::Message& message) {
  if (halted_) return;
  if (stores_.size() < 4 * raft::kMembersMax || stores_.contains(message.from)) {
    stores_[message.from] = from;
  }
  if (raft_.progress().contains(message.from)) followers_[message.from].heard = ticks_;
  const bool leads = std::holds_alternative<raft::Heartbeat>(message.body) ||
                     std::holds_alternative<raft::Append>(message.body);
  if (leads && message.term >= raft_.term()) leaderless_ticks_ = 0;
  // Refuse to take over as leader while the state machine is being rebuilt, because this replica
  // could not answer requests.
  if (rebuilding_ && std::holds_alternative<raft::TimeoutNow>(message.body)) return;
  raft_.step(message);
}

void Range::step_snapshot(ReplicaId from, raft::Term term, StagedSnapshot staged,
                          std::unique_ptr<Machine> machine) {
  if (halted_ || installing_ || staged_ || !replayed()) {
    pending_.abandon = std::move(staged);
    return;
  }
  const raft::SnapshotMeta meta = staged.meta;
  staged_ = std::move(staged);
  next_machine_ = std::move(machine);
  raft_.step({from, id(), term, raft::InstallSnapshot{meta}});
}

void Range::store_disconnected(StoreId store) {
  std::vector<ReplicaId> peers;
  for (const auto& [replica, where] : stores_) {
    if (where == store) peers.push_back(replica);
  }
  for (const ReplicaId peer : peers) raft_.peer_disconnected(peer);
}

void Range::reply(std::uint64_t id, Reply reply) {
  if (const auto leader = store_of(raft_.leader())) reply.leader = *leader;
  if (id != 0) pending_.replies.push_back({id, std::move(reply)});
}

Reply Range::refusal(raft::Refusal refusal) const {
  Reply reply;
  switch (refusal) {
    case raft::Refusal::kNone:
      break;
    case raft::Refusal::kNotLeader:
      reply.outcome = Outcome::kNotLeader;
      break;
    case raft::Refusal::kTooLarge:
      reply.outcome = Outcome::kTooLarge;
      break;
    case raft::Refusal::kInvalid:
      reply.outcome = Outcome::kInvalid;
      break;
    default:
      reply.outcome = Outcome::kBusy;
  }
  return reply;
}

Reply Range::stale() const {
  Reply reply;
  reply.outcome = Outcome::kStaleEpoch;
  reply.descriptors.push_back(descriptor());
  return reply;
}

/// Encodes a command with a time stamp. The stamp is the wall time, but never below that of any
/// command applied or proposed earlier, even if the clock goes back.
std::string Range::stamped(decltype(Command::body) body, std::uint32_t level,
                           std::uint64_t wall_us) {
  last_stamp_us_ = std::max({last_stamp_us_, wall_us, applier_->stamp_us()});
  Command command;
  command.level = level;
  command.stamp_us = last_stamp_us_;
  command.body = std::move(body);
  return encode(command);
}

void Range::propose(std::uint64_t id, std::string bytes) {
  if (raft_.last_index() > applier_->applied().index + options_.unapplied_entries) {
    return reply(id, Outcome::kBusy);
  }
  const raft::Proposal proposal = raft_.propose(raft::make_payload(std::move(bytes)));
  if (!proposal.ok()) {
    reply(id, refusal(proposal.refusal));
    return;
  }
  proposed_[proposal.index] = {proposal.term, id};
}

/// Answers the command at `index`. If the range uses serve leases, the reply is held back until the
/// result is visible on every replica that has a lease.
void Range::answer(std::uint64_t id, raft::Index index, Reply reply) {
  if (id == 0) return;
  if (serves() && reply.outcome == Outcome::kDone) {
    held_.push_back({index, id, now_us_, std::move(reply)});
  } else {
    this->reply(id, std::move(reply));
  }
}

void Range::request(const DataRequest& request, std::uint64_t wall_us) {
  if (!initialised() || halted_) return reply(request.id, Outcome::kNoRange);
  if (serves() && !raft_.leads()) return reply(request.id, Outcome::kNotLeader);
  if (held_.size() >= kHeldMax) return reply(request.id, Outcome::kBusy);
  const Descriptor& now = descriptor();
  const CommandChannels::Check check = applier_->channels().check(request.channel, request.seq);
  if (request.channel != CommandChannelId{} &&
      check.verdict == CommandChannels::Verdict::answered && SKALD_GUARD(Guard::kChannelOnce)) {
    Reply known;
    known.bytes = check.reply;
    if (!SKALD_GUARD(Guard::kRetryWaitsVisible)) return reply(request.id, std::move(known));
    return answer(request.id, applier_->applied().index, std::move(known));
  }
  if (!raft_.leads()) return reply(request.id, Outcome::kNotLeader);
  if (request.boundary_ver > now.epoch.boundary_ver) {
    return reply(request.id, Outcome::kNewerEpoch);
  }
  if (request.boundary_ver < now.epoch.boundary_ver && SKALD_GUARD(Guard::kEpochAtApply)) {
    Reply answer = stale();
    answer.next_seq = applier_->channels().next(request.channel);
    return reply(request.id, std::move(answer));
  }
  if (request.level > now.level) return reply(request.id, Outcome::kLevel);
  UserCommand command{request.channel, request.seq, request.boundary_ver, request.bytes};
  propose(request.id, stamped(std::move(command), request.level, wall_us));
}

void Range::read(const ReadRequest& request) {
  if (!initialised() || halted_) return reply(request.id, Outcome::kNoRange);
  if (request.boundary_ver > descriptor().epoch.boundary_ver) {
    return reply(request.id, Outcome::kNewerEpoch);
  }
  if (reads_.size() + due_reads_.size() >= options_.raft.reads_max) {
    return reply(request.id, Outcome::kBusy);
  }
  const std::uint64_t context = next_read_++;
  const raft::Refusal refused = raft_.read(context);
  if (refused != raft::Refusal::kNone) return reply(request.id, refusal(refused));
  reads_[context] = {request.id, request.channel};
}

void Range::refuse_reads() {
  for (const auto& [context, read] : std::exchange(reads_, {})) reply(read.id, Outcome::kNoRange);
  for (const auto& [index, read] : std::exchange(due_reads_, {})) reply(read.id, Outcome::kNoRange);
}

void Range::answer_reads() {
  if (!initialised() || rebuilding_) return;
  while (!due_reads_.empty() && (due_reads_.begin()->first <= applier_->applied().index ||
                                 !SKALD_GUARD(Guard::kReadApplied))) {
    const PendingRead read = due_reads_.extract(due_reads_.begin()).mapped();
    Reply answer;
    answer.next_seq =
        read.channel == CommandChannelId{} ? 0 : applier_->channels().next(read.channel);
    answer.descriptors.push_back(descriptor());
    reply(read.id, std::move(answer));
  }
}

void Range::written(std::uint64_t write_number) {
  while (!issued_.empty() && issued_.front().number <= write_number) {
    const raft::Write& write = issued_.front();
    if (write.snapshot) {
      view_.reset(write.snapshot->index, write.snapshot->term);
      SKALD_ASSERT(installing_.has_value());
      replaced_ = std::move(applier_);
      rebuild_begun_ = false;
      applier_ =
          std::make_unique<Applier>(std::move(next_machine_), installing_->record,
                                    store::Applied{write.snapshot->index, write.snapshot->term},
                                    installing_->descriptor, options_.level);
      for (const Replica& replica : descriptor().replicas) stores_[replica.id] = replica.store;
      installing_.reset();
      lease_.reset();
      members_changed_ = true;
      committed_.clear();
      rebuilding_ = true;
      applier_->machine().rebuild_start();
    }
    view_.append(write.entries);
    issued_.pop_front();
  }
  raft_.written(write_number);
}

void Range::defer_like(const Range& other) {
  const auto is_steady = [](const Range& range) {
    return range.leads_up_to_date() && range.raft_.config().outgoing.empty();
  };
  if (&other == this || !is_steady(*this) || !is_steady(other) ||
      raft_.commit() < raft_.last_index())
    return;
  const std::vector<ReplicaId>& theirs = other.raft_.config().voters;
  if (raft_.config().voters.size() != theirs.size()) return;
  std::array<std::pair<ReplicaId, bool>, raft::kMembersMax> choice;
  std::size_t chosen = 0;
  for (const ReplicaId voter : raft_.config().voters) {
    if (voter == id()) continue;
    const Replica* twin = other.descriptor().on(store_of(voter).value_or(StoreId{}));
    if (twin == nullptr || twin->id == other.id() || std::ranges::count(theirs, twin->id) == 0)
      return;
    const bool keeps_up = raft_.progress().at(voter).flow == raft::Progress::Flow::kReplicate;
    const bool deferred = other.raft_.progress().at(twin->id).deferred;
    if (!deferred && !keeps_up) return;
    choice.at(chosen++) = {voter, deferred};
  }
  for (const auto& [voter, deferred] : std::span(choice).first(chosen))
    raft_.set_deferred(voter, deferred);
}

std::unique_ptr<Applier> Range::begin_rebuild() {
  rebuild_begun_ = true;
  return std::move(replaced_);
}

Status Range::rebuild_local(std::string_view key, std::string_view value) {
  return applier_->load_local(key, value);
}

Status Range::rebuild_chunk(std::span<const Record> records) {
  return applier_->machine().rebuild_chunk(records);
}

void Range::rebuild_finish() {
  applier_->machine().boundary_changed(descriptor().boundary);
  applier_->machine().rebuild_finish();
  replaced_.reset();
  rebuilding_ = false;
}

void Range::answer_proposals(std::vector<ApplyResult::Answer>& answers) {
  if (proposed_.empty()) return;
  for (ApplyResult::Answer& one : answers) {
    const auto at = proposed_.find(one.index);
    if (at == proposed_.end() || at->second.term != one.term) continue;
    answer(std::exchange(at->second.id, 0), one.index, std::move(one.reply));
  }
  // Fail the proposals whose log positions were taken by another leader's entries.
  auto open = proposed_.begin();
  for (; open != proposed_.end() && open->first <= applier_->applied().index; ++open) {
    if (open->second.id != 0) reply(open->second.id, Outcome::kUnknown);
  }
  proposed_.erase(proposed_.begin(), open);
  if (proposed_.empty()) reuse<kFewReusedBytes>(proposed_);
}

void Range::apply(std::size_t bytes_max, ApplyResult& result) {
  const raft::Index before = applier_->applied().index;
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < committed_.size(); ++count) {
    bytes += committed_[count].bytes();
    if (count > 0 && bytes > bytes_max) break;
  }
  applier_->apply({committed_.data(), count}, result);
  committed_.erase(committed_.begin(),
                   committed_.begin() + static_cast<std::ptrdiff_t>(result.entries));
  if (committed_.empty()) committed_ = std::vector<raft::Entry>();
  answer_proposals(result.answers);
  if (result.descriptor_changed) {
    members_changed_ = true;
    was_member_ = was_member_ || descriptor().find(id()) != nullptr;
    continue_change();
  }
  for (ApplyResult::Effect& effect : result.effects) {
    if (effect.scope == EffectScope::every_replica || raft_.leads()) {
      pending_.effects.push_back(std::move(effect));
    }
  }
  if (result.halted) halted_ = result.halted;
  raft_.applied(applier_->applied().index);
  // After a split, our serve lease would still cover the keys that moved to the child range. The
  // child of a range that has never had another replica does not wait for old leases to expire, so
  // revoke ours now.
  if (result.split && alone()) lease_.revoke();
  if (!result.visible && lease_.visible() == before) published(applier_->applied().index);
  leadership();
  answer_reads();
  reuse(result.answers, result.effects);
}

Result<store::DataBatch> Range::pass_over() {
  if (!halted_ || committed_.empty()) return Error{"this copy is not halted"};
  const raft::Entry entry = committed_.front();
  if (entry.kind == raft::EntryKind::kConfig) {
    return Error{"the entry changes the members of the range, and cannot be skipped"};
  }
  return std::move(applier_->pass_over(entry).batch);
}

/// Tells the state machine when this replica gains or loses leadership. A gain is reported only
/// after all entries of earlier terms have been applied.
void Range::leadership() {
  const bool leads = raft_.leads() && initialised() && !rebuilding_ && !installing_ &&
                     applier_->applied().term == raft_.term();
  if (leads == leading_) return;
  leading_ = leads;
  if (!leads) {
    if (initialised() && !rebuilding_) applier_->machine().leader_stopped();
    return;
  }
  for (auto& [scope, bytes] :
       applier_->machine().leader_started(raft_.term(), applier_->stamp_us())) {
    pending_.effects.push_back({applier_->applied().index, scope, std::move(bytes)});
  }
}

void Range::repeat_intents() {
  if (!leads_up_to_date()) return;
  applier_->machine().leader_stopped();
  leading_ = false;
  leadership();
}

bool Range::settled() const {
  return initialised() && !raft_.config().joint() &&
         raft_.config_index() <= applier_->applied().index;
}

bool Range::replayed() const {
  return applier_ == nullptr || applier_->applied().index >= replay_to_ ||
         !SKALD_GUARD(Guard::kReplayFirst);
}

bool Range::removed() const {
  return initialised() && was_member_ && descriptor().find(id()) == nullptr &&
         !config_of(descriptor()).joint();
}

store::ReplicaWrite Range::log_write(raft::Write&& write) {
  store::ReplicaWrite out;
  out.who = key_;
  if (write.snapshot) out.restart_at = {write.snapshot->index, write.snapshot->term};
  out.entries.reserve(write.entries.size());
  for (const raft::Entry& entry : write.entries) {
    learn_stores(entry);
    out.entries.push_back({entry.index, entry.term, static_cast<std::uint8_t>(entry.kind),
                           entry.data ? *entry.data : std::string()});
  }
  out.hard_state = {write.hard_state.term, write.hard_state.vote, write.hard_state.commit};
  issued_.push_back(std::move(write));
  return out;
}

void Range::take_committed(std::vector<raft::Entry>& entries) {
  if (committed_.empty()) return committed_.swap(entries);
  std::ranges::move(entries, std::back_inserter(committed_));
}

RangeReady& Range::ready() {
  if (halted_) return pending_;
  raft::Ready& ready = raft_.ready();
  if (serves()) take_serve();
  if (!raft_.leads()) {
    for (const auto& [index, proposed] : proposed_) reply(proposed.id, Outcome::kUnknown);
    reuse<kFewReusedBytes>(proposed_);
    if (change_) end_change(Reply{Outcome::kUnknown, {}, 0, {}, {}});
  }
  leadership();
  for (raft::Message& message : ready.messages) {
    const std::optional<StoreId> to = store_of(message.to);
    if (to) pending_.messages.push_back({*to, std::move(message)});
  }
  if (ready.write) {
    if (ready.write->snapshot) {
      installing_ = std::exchange(staged_, std::nullopt);
      SKALD_ASSERT(installing_.has_value());
      pending_.install = installing_;
      committed_.clear();
      truncate_.reset();
    }
    pending_.write_number = ready.write->number;
    pending_.log = log_write(std::move(*ready.write));
  }
  if (staged_) {  // Raft did not need the snapshot
    pending_.abandon = std::exchange(staged_, std::nullopt);
    next_machine_.reset();
  }
  if (truncate_) {
    if (!pending_.log) pending_.log.emplace().who = key_;
    pending_.log->truncate_to = std::exchange(truncate_, std::nullopt);
  }
  take_committed(ready.committed);
  for (const raft::ReadResult& read : ready.reads) {
    const auto at = reads_.find(read.context);
    if (at == reads_.end()) continue;
    const PendingRead pending = at->second;
    reads_.erase(at);
    if (read.ok) {
      due_reads_.emplace(read.index, pending);
    } else {
      reply(pending.id, Outcome::kNotLeader);
    }
  }
  answer_reads();
  for (const raft::SnapshotRequest& request : ready.snapshots) {
    followers_[request.to].copied_from = applier_->applied().index;
  }
  if (raft_.leads()) pending_.fetch = view_.take_wanted();
  pending_.snapshots.swap(ready.snapshots);
  for (const raft::Event& event : ready.events) {
    if (event.kind == raft::Event::Kind::kToldRemoved) pending_.ask_membership = true;
  }
  pending_.events.swap(ready.events);
  ready.clear();
  return pending_;
}

}  // namespace skald::range
