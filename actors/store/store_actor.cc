#include "actors/store/store_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>

#include "actors/fail_points.h"
#include "actors/store/replica_actor.h"
#include "config/base/assert.h"
#include "kv/timing.h"

namespace skald::actors {

namespace {

constexpr std::size_t kApplyBytes = 256 << 10;
constexpr std::size_t kRebuildRecords = 1000;  // in one step, of all ranges together
constexpr int kStepsPerRound = 8;
constexpr std::size_t kSnapshotsAtOnce = 4;

}  // namespace

const char* store_name(StoreKind kind) {
  static constexpr const char* kNames[] = {"meta", "dist", "inbox", "retain"};
  return kNames[static_cast<std::size_t>(kind)];
}

StoreActor::StoreActor(caf::actor_config& config, NodeState& node,
                       std::shared_ptr<StoreSetup> setup)
    : Pinned(config),
      node_(node),
      kind_(setup->kind),
      data_(std::move(setup->data)),
      host_(std::move(setup->host)),
      log_(*setup->log),
      background_(*setup->background),
      node_actor_(setup->node),
      in_memory_(setup->in_memory),
      now_ms_(Clock::monotonic_us() / 1000),
      wall_ms_(node.clock.now_ms()),
      last_ask_(node.clock.now_us() << 8),
      out_{.parcels = std::vector<LoopParcel>(node.connections.size()),
           .elsewhere = {},
           .removals = {}},
      sessions_(*this, out_, last_ask_),
      flushed_ms_(now_ms_),
      ends_(kind_),
      peers_(node.network, kind_) {}

caf::behavior StoreActor::make_behavior() {
  loop().set_client(this);
  ticker_.emplace(loop().base(), timing::kTickMs, [this] {
    enter();
    tick();
  });
  peers_.listen(caf::actor_cast<caf::actor>(ctrl()));
  begin();
  return {[this](const RangeRequests& requests) { request(requests); },
          [this](LogSynced synced) {
            if (host_) host_->logged(synced.commit);
          },
          [this](const LogRead& read) { log_read(read); },
          [this](const DataFlushed& done) {
            flushing_ = false;
            if (!failed(done.status)) flushed();
          },
          [this](const DataTidied& done) { tidied(done); },
          [this](const EndLifeEverywhere& end) {
            end_life(end, caf::actor_cast<caf::actor>(current_sender()));
          },
          [this](const PeerFrames& frames) {
            collect();
            hear(frames);
          },
          [this](const PeerChanged& change) { peer_changed(change); },
          [this](const StoresSeen& seen) { stores_seen(seen); },
          [this](const ManageRange& wanted) {
            Ask from{.from = Ask::From::balancer,
                     .who = caf::actor_cast<caf::actor>(current_sender()),
                     .range = wanted.range};
            if (host_) ask({wanted.range, wanted.request}, host_->store(), std::move(from));
          },
          [this](const SessionStateWanted& wanted) {
            with_sessions([&](auto& sessions) { sessions.ask(wanted, now_ms_); });
          },
          [this](const FetchMessages& wanted) {
            with_sessions([&](auto& sessions) { sessions.ask(wanted, now_ms_); });
          },
          [this](const PassOn& pass) {
            with_sessions([&](auto& sessions) { sessions.pass_on(pass); });
          },
          [this](const IntentsDone& done) {
            with_sessions([&](auto& sessions) { sessions.intents_done(done); });
          },
          [this](const Evicted& evicted) {
            with_sessions([&](auto& sessions) { sessions.previous_gone(evicted); });
          },
          [this](const NodeServes& serves) {
            serves_ = serves;
            life_ = serves.life;
          },
          [](Tick) {},  // only wakes the loop: there is more to apply
          [this](const ReportWanted& wanted) { return report(wanted); },
          [this](LookWanted wanted) { return look(wanted); },
          [this](const OperatorCommand& wanted) { carry_out(wanted); },
          [this](const PartWanted& wanted) { return survey(wanted); },
          [this](HandOver) { hand_over(); },
          [this](Stop) { stop(); }};
}

void StoreActor::on_exit() {
  loop().set_client(nullptr);
  ticker_.reset();
  for (const auto& [range, replica] : actors_) {
    send_exit(replica, caf::exit_reason::user_shutdown);
  }
  actors_.clear();
  replicas_.clear();
  rebuilds_.clear();
  log_gate_.reset();
  asks_.clear();
  replies_.clear();
  serves_ = {};
  node_actor_ = nullptr;
  ends_asked_by_.clear();
  hands_over_for_ = nullptr;
}

/// Ranges with a single voter campaign at once: there is nobody to wait for.
void StoreActor::begin() {
  for (const auto& [id, range] : host_->ranges()) {
    if (range->raft().config().voters == std::vector{range->id()}) range->campaign();
  }
  snapshots_out_ = std::make_unique<range::SnapshotSenders>(*data_, range::SnapshotOptions{},
                                                            node_.clock.now_us());
  snapshots_in_ =
      std::make_unique<range::SnapshotReceivers>(*data_, kSnapshotsAtOnce, timing::kSnapshotIdleUs);
  unflushed_bytes_ = to_replay();
  logged_ms_ = now_ms_;
  tick();
}

void StoreActor::read_clocks() {
  now_ms_ = Clock::monotonic_us() / 1000;
  wall_ms_ = node_.clock.now_ms();
}

void StoreActor::tick() {
  const std::uint64_t before_ms = now_ms_;
  read_clocks();
  if (host_ && resting_ && !peers_.alone()) make_up_ticks(now_ms_ - before_ms);
  collect();
  continue_hand_over();
  failed(log_gate_.status());
  if (!host_) return maybe_recover();
  drive_ends();
  copies_.close_idle(Clock::monotonic_us());
  tick_ranges();
  if (!peers_.alone()) {
    poll_snapshots();
    if (!host_) return;
    announce();
    if (kind_ == StoreKind::dist) tick_lives();
    const std::uint64_t long_ago_ms = now_ms_ - std::min(now_ms_, timing::kPassedOnMs);
    lose_asks({}, long_ago_ms);
    with_sessions([&](auto& sessions) { sessions.lose({}, long_ago_ms); });
    lose_silent();
  }
  for (const auto& [id, replica] : replicas_) {
    if (range::Range* range = find_machine(id)) replica->tick(*range);
  }
  maybe_flush();
  maybe_trim();
  maybe_tidy();
  if (hurried_ticks_ > 0) --hurried_ticks_;
  idle_ticks_ = std::min(idle_ticks_ + 1, timing::kIdleTicks);
  rest(idle_ticks_ == timing::kIdleTicks && may_rest());
}

void StoreActor::tick_ranges() { host_->tick(Clock::monotonic_us(), node_.clock.now_us()); }

/// Raft counts ticks, also those that a resting store has slept through. Not those of a stall.
void StoreActor::make_up_ticks(std::uint64_t slept_ms) {
  const std::uint64_t ticks =
      (std::min(slept_ms, ticker_->period_ms()) + timing::kTickMs / 2) / timing::kTickMs;
  for (std::uint64_t tick = 1; tick < ticks; ++tick) tick_ranges();
}

bool StoreActor::lease_runs_out() const {
  const std::uint64_t until_us = node_.serve_until_us[static_cast<std::size_t>(kind_)];
  return until_us != 0 && until_us < now_ms_ * 1000 + timing::kLeaseMarginUs;
}

/// Wills and sessions that expire are not late because nothing else happens.
void StoreActor::tick_when_due() {
  for (const auto& [id, replica] : replicas_) {
    range::Range* range = find_machine(id);
    if (range == nullptr) continue;
    const auto due = replica->next_due_ms(*range);
    if (due && *due < wall_ms_ + timing::kIdleAloneMs)
      ticker_->tick_within(*due > wall_ms_ ? *due - wall_ms_ : timing::kTickMs);
  }
}

/// True if only signs of life depend on ticks.
bool StoreActor::may_rest() const {
  if (!host_ || !told_ready_ || flushing_ || tidying_) return false;
  return asks_.empty() && ends_.empty() && to_compact_.empty();
}

void StoreActor::rest(bool resting) {
  resting_ = resting;
  if (!resting) return ticker_->set_period(timing::kTickMs);
  if (!peers_.alone()) {
    const bool dozes = node_.network->dozes() && hurried_ticks_ == 0;
    return ticker_->set_period(dozes ? timing::kIdleNetworkMs : timing::kIdleInClusterMs);
  }
  ticker_->set_period(timing::kIdleAloneMs);
  tick_when_due();
}

/// Leaves the slow idle tick before a request is handled: ranges know no time but that of ticks.
void StoreActor::awake() {
  idle_ticks_ = 0;
  if (!resting_) return;
  rest(false);
  read_clocks();
  if (host_) tick_ranges();
}

// -- a round --------------------------------------------------------------------------------------

void StoreActor::on_round() noexcept {
  enter();
  const std::uint64_t end_us = Clock::monotonic_us() + timing::kStoreRoundUs;
  for (int steps = 1; host_ && step(); ++steps) {
    if (steps < kStepsPerRound && Clock::monotonic_us() < end_us) continue;
    send(caf::actor_cast<caf::actor>(ctrl()), Tick{});
    break;
  }
  // A publish whose inserts are answered is with the sessions that are connected.
  send_parcels();
  for (const std::uint64_t lost : peers_.flush()) answer_lost(lost);
  for (auto& [who, replies] : std::exchange(replies_, {})) send(who, std::move(replies));
  if (!told_ready_) tell_ready();
}

/// Returns true if it did something: there may be more to do.
bool StoreActor::step() {
  const bool staged = stage_chunk();
  if (!host_) return false;
  range::HostReady ready = host_->take_ready();
  const bool carried = !ready.empty();
  if (carried && !carry_out(std::move(ready))) return false;
  match_replicas();
  const bool rebuilt = rebuild_some();
  return apply_some() || rebuilt || carried || staged;
}

/// Signs of life need not hurry while nobody waits for this store, nor for its answers.
void StoreActor::post(std::vector<range::Packet>& packets) {
  for (range::Packet& packet : packets) {
    packet.calm = idle_ticks_ >= timing::kIdleTicks && is_routine(packet) && !lease_runs_out();
    if (packet.calm && hurried_ticks_ == 0) {
      peers_.send_soon(std::move(packet));
    } else {
      peers_.send(std::move(packet));
    }
  }
}

/// Returns false if the data engine has failed.
bool StoreActor::carry_out(range::HostReady ready) {
  const bool has_log = !ready.log.empty();
  if (has_log) idle_ticks_ = 0;
  if (!ready.serve.empty()) note_serving(ready.serve);
  post(ready.packets);
  for (const store::DataBatch& batch : ready.data) {
    if (failed(data_->write(batch))) return false;
  }
  if (ready.flush && !in_memory_) log_gate_.flush_first();
  if (ready.flush && in_memory_ && failed(data_->flush())) return false;
  for (const store::Space space : ready.abandon) {
    if (failed(data_->abandon_space(space))) return false;
  }
  if (has_log) {
    logged(ready.log);
    if (!in_memory_) {
      log_gate_.submit(std::move(ready.log), ready.commit, caf::actor_cast<caf::actor>(ctrl()));
    }
  }
  for (const auto& one : ready.replies) answer(one);
  for (const range::HostReady::Effect& one : ready.effects) {
    const auto replica = replicas_.find(one.range);
    range::Range* range = find_machine(one.range);
    if (replica != replicas_.end() && range != nullptr) {
      replica->second->effect(*range, one.effect.bytes);
    }
  }
  const std::uint64_t now_us = Clock::monotonic_us();
  for (const auto& wanted : ready.snapshots) snapshots_out_->start(wanted, now_us);
  for (const range::SnapshotAck& ack : ready.acks) snapshots_out_->on_ack(ack, now_us);
  if (!ready.snapshots.empty() || !ready.acks.empty()) poll_snapshots();
  for (const range::HostReady::Event& event : ready.events) {
    if (event.event.kind == raft::Event::Kind::kDiskStalled) {
      spdlog::warn("store {}: range {:016x}: the disk does not respond", name(), event.range.value);
    } else if (event.event.kind == raft::Event::Kind::kEntriesLost) {
      node_.counters.set_outdated(
          fmt::format("range {:016x} of store {} lacks entry {}, which this node has acknowledged",
                      event.range.value, name(), event.event.index));
    }
  }
  // Nobody would ever read that log.
  if (in_memory_ && has_log) host_->logged(ready.commit);
  return host_ != nullptr;
}

bool StoreActor::apply_some() {
  const std::vector<RangeId> due = host_->to_apply();
  if (!due.empty()) delay_apply();
  for (const RangeId id : due) {
    store::DataBatch batch =
        host_->apply(id, kApplyBytes, [this] { return data_->allocate_space(); });
    for (const store::DataWrite& write : batch.writes) erased_ += write.value ? 0 : 1;
    // Without a disk only the queues of sessions are read again: machines have the rest in memory.
    if (in_memory_ && kind_ != StoreKind::inbox) batch.writes.clear();
    if (failed(data_->write(batch))) return false;
    range::Range* range = host_->find(id);
    if (range == nullptr) continue;  // it was told that it is removed
    if (range->halted()) {
      spdlog::critical(
          "store {}: range {:016x} stands still here: {}. Please report that. A newer release may "
          "apply the entry; in a cluster `skald ctl skip` leaves it out",
          name(), id.value, range->halted()->message);
      SKALD_ASSERT(!peers_.alone());  // its other replicas go on
      continue;
    }
    tell_applied(*range);
  }
  return !due.empty();
}

/// Loops route their commands by what they know of the ranges.
void StoreActor::learn(const range::Descriptor& range) {
  if (known_.learn(range) && kind_ == StoreKind::inbox) out_.tell(range);
}

/// Matches see it from now on: only then may its replies leave.
void StoreActor::tell_applied(range::Range& range) {
  learn(range.descriptor());
  const RangeId id = range.key().range;
  const auto replica = replicas_.find(id);
  if (replica == replicas_.end()) return;
  replica->second->applied(range);
  if (!peers_.alone()) host_->published(id, range.applier().applied().index);
}

/// A slice for each range that needs it. Returns false if there is none.
bool StoreActor::rebuild_some() {
  std::erase_if(rebuilds_, [this](const auto& one) {
    const range::Range* range = host_->find(one.first);
    return range == nullptr || !range->rebuild_is_under_way();
  });
  dispatch::NodeReceivers* receivers = kind_ == StoreKind::dist ? &node_.receivers : nullptr;
  const std::vector<RangeId> due = host_->to_rebuild();
  for (const RangeId id : due) {
    range::Range& range = *host_->find(id);
    Rebuild& rebuild = rebuilds_.try_emplace(id, range, *data_, receivers).first->second;
    if (const Status status = rebuild.step(range, kRebuildRecords / due.size() + 1); !status) {
      spdlog::critical("store {}: range {:016x} cannot be read: {}", name(), id.value,
                       status.error().message);
      SKALD_ASSERT(status.ok());
    }
    if (range.needs_rebuild()) continue;
    tell_applied(range);
    rebuild.free_replaced(background_);
    rebuilds_.erase(id);
  }
  return !due.empty();
}

range::Range* StoreActor::find_machine(RangeId id) {
  range::Range* range = find(id);
  return range == nullptr || !range->initialised() || range->needs_rebuild() ? nullptr : range;
}

/// Creates and removes replica actors: one for each range that has a machine.
void StoreActor::match_replicas() {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised() || replicas_.contains(id)) continue;
    caf::actor made;
    if (kind_ == StoreKind::dist) {
      made = spawn_pinned<DistReplica, caf::hidden>(loop(), *this, id);
    } else if (kind_ == StoreKind::retain) {
      made = spawn_pinned<RetainReplica, caf::hidden>(loop(), *this, id);
    } else {
      made = spawn_pinned<InboxReplica, caf::hidden>(loop(), *this, id);
    }
    replicas_[id] = static_cast<ReplicaActor*>(caf::actor_cast<caf::abstract_actor*>(made));
    actors_[id] = std::move(made);
  }
  for (auto at = actors_.begin(); at != actors_.end();) {
    const auto range = host_->ranges().find(at->first);
    if (range != host_->ranges().end() && range->second->initialised()) {
      ++at;
      continue;
    }
    replicas_.at(at->first)->gone();
    replicas_.erase(at->first);
    send_exit(at->second, caf::exit_reason::user_shutdown);
    at = actors_.erase(at);
  }
}

/// Clients of these names need a command (mqtt/inbox/visitors.h).
void StoreActor::tell_names(range::Range& range) {
  inbox_of(range).for_each_name(
      [this](std::string_view prefix) { node_.visitors.recorded(prefix); });
}

void StoreActor::tell_ready() {
  if (!host_ || !rebuilds_.empty() || !may_serve()) return;
  StoreReady ready{.store = kind_, .ended = {}, .stamp_us = 0, .ranges = {}};
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    known_.learn(range->descriptor());
    if (kind_ == StoreKind::inbox && peers_.alone()) tell_names(*range);
    ready.stamp_us = std::max(ready.stamp_us, range->applier().stamp_us());
    ready.ended = std::max(ready.ended, range->applier().lanes().ended(node_.life.node));
  }
  for (const auto& [id, descriptor] : known_.ranges()) ready.ranges.push_back(descriptor);
  told_ready_ = true;
  send(node_actor_, std::move(ready));
}

StoreReport StoreActor::report(const ReportWanted& wanted) {
  StoreReport report{.round = wanted.round,
                     .store = static_cast<std::uint16_t>(kind_),
                     .failing = !host_ || log_.failing(),
                     .load = {},
                     .inboxes = {},
                     .expired = {},
                     .retained = {},
                     .led = {}};
  if (recovering_) return report;  // the background thread is using the data
  const store::DataCounters data = data_->counters();
  report.load = {.ranges = replicas_.size(),
                 .asks = asks_.size(),
                 .memory_bytes = data_->memory_bytes(),
                 .unflushed_bytes = unflushed_bytes_,
                 .batches_total = data.batches,
                 .writes_total = data.writes,
                 .flushes_total = data.flushes,
                 .garbage = data.garbage_intervals,
                 .copies = copies_.size(),
                 .tick_delay_us = ticker_->longest_delay_us()};
  for (const store::ReplicaRecord& record : data_->replicas()) {
    if (!in_memory_) report.load.disk_bytes += data_->approximate_bytes(record.extents);
  }
  for (const auto& [id, replica] : replicas_) {
    if (range::Range* range = find_machine(id)) replica->report(*range, report);
  }
  return report;
}

}  // namespace skald::actors
