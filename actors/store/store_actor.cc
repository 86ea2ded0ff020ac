#include "actors/store/store_actor.h"

#include <algorithm>
#include <utility>

#include "actors/messages/requests.h"
#include "actors/messages/store.h"
#include "actors/process/allocator.h"
#include "actors/process/fail_points.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "actors/store/replica_actor.h"
#include "actors/store/spawn.h"
#include "balancers/balancer.h"
#include "config/base/assert.h"
#include "config/base/fail_point.h"
#include "kv/timing.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/record_writer.h"
#include "mqtt/operations/admin/store/store_commands.h"

namespace skald::actors {

namespace {

constexpr int kStepsPerRound = 8;

}  // namespace

StoreActor::StoreActor(caf::actor_config& config, NodeState& node,
                       std::shared_ptr<StoreSetup> setup)
    : Pinned(config),
      node_(node),
      setup_(std::move(setup)),
      service_(*setup_->service),
      store_(service_.store()),
      port_(port_of(service_.kind())),
      flush_barrier_(store_.data(), setup_->log) {}

// -- inputs ---------------------------------------------------------------------------------------

Handlers StoreActor::make_handlers() {
  loop().set_client(this);
  ticker_.emplace(loop().base(), timing::kTickMs * Clock::time_scale(), [this] { tick(); });
  if (node_.network != nullptr) node_.network->listen_lazily(port_, self());
  store_.start();
  return {[this](RangeRequests& asked) { store_.request(requester(), std::move(asked.requests)); },
          [this](LogSynced synced) { store_.logged(synced.commit); },
          [this](LogRewritten done) { store_.log_rewritten(done.is_complete); },
          [this](LogRead& read) {
            if (read.found) return store_.reopened(std::move(*read.found));
            read.fetched ? store_.fetched(read.key, std::move(read.entries))
                         : store_.fetched(read.key, read.fetched.error());
          },
          [this](const DataFlushed& done) { store_.flushed(done.status); },
          [this](const DataTidied& done) { store_.tidied(done.status, done.worth); },
          [this](const EndEpochEverywhere& end) {
            if (current_sender()) ends_asked_by_[end.epoch] = sender();
            service_.end_epoch(end.epoch);
          },
          [this](const CleanupPassed& passed) { service_.take_cleanup(passed.cleanup); },
          [this](const PeerFrames& frames) {
            collect();
            hear(frames);
          },
          [this](const PeerChanged& change) {
            collect();  // first handle the frames that arrived before the connection changed
            store_.on_peer(change.node, change.connected);
          },
          [this](const StoresInfo& seen) { store_.see(seen.landscape); },
          [this](const ManageRange& wanted) { manage(wanted); },
          [this](const SessionStateWanted& wanted) { service_.sessions()->ask(wanted); },
          [this](const FetchMessages& wanted) { service_.sessions()->ask(wanted); },
          [this](StreamQuestion& question) { service_.sessions()->ask(std::move(question)); },
          [this](RetainedRead& wanted) { service_.read(std::move(wanted)); },
          [this](const PassOn& pass) { service_.sessions()->pass_on(pass); },
          [this](const IntentsDone& done) { service_.sessions()->intents_done(done); },
          [this](const Evicted& evicted) { service_.sessions()->previous_gone(evicted); },
          [this](const NodeServes& serves) {
            serves_ = serves;
            if (!serves.epoch.number) std::ranges::fill(requesters_, nullptr);
            service_.serve(serves.epoch);
          },
          // A Tick only wakes the event loop, so that the store continues to apply log entries.
          [](Tick) {}, [this](admin::ReportWanted wanted) { return report(wanted); },
          [this](StatusWanted wanted) { return admin::look_at_ranges(service_, wanted); },
          [this](const OperatorCommand& wanted) { command(wanted); },
          [this](RecordsWanted& wanted) { write_records(wanted); },
          [this](const PartWanted& wanted) {
            loop().run_between_io([this, wanted, who = sender()] { query(wanted, who); });
          },
          [this](HandOver) {
            hands_over_for_ = sender();
            store_.hand_over();
          },
          [this](Stop) {
            store_.stop();
            send(sender(), Stopped{name()});
          }};
}

void StoreActor::on_exit() {
  loop().set_client(nullptr);
  ticker_.reset();
  // End the replica actors right now, because they must not outlive the store's core.
  loop().run_ahead([this] {
    for (const auto& [range, replica] : std::exchange(replicas_, {})) {
      send_exit(replica, caf::exit_reason::user_shutdown);
    }
  });
  flush_barrier_.reset();
  serves_ = {};
  requesters_.clear();
  ends_asked_by_.clear();
  hands_over_for_ = nullptr;
  setup_->main = nullptr;
}

host::Requester StoreActor::requester() {
  const caf::actor who = sender();
  const auto number =
      static_cast<host::Requester>(std::ranges::find(requesters_, who) - requesters_.begin());
  if (number == requesters_.size()) requesters_.push_back(who);
  return number;
}

void StoreActor::tick() {
  enter();
  store_.begin_tick();
  collect();
  store_.fail(flush_barrier_.status());
  store_.tick();
  queries_.tick();
}

void StoreActor::collect() {
  if (node_.network == nullptr) return;
  for (const PeerFrames& frames : node_.network->collect(port_)) hear(frames);
}

void StoreActor::hear(const PeerFrames& frames) {
  for (const std::string& bytes : frames.frames) {
    if (Result<wire::StoreFrame> frame = wire::decode_store_frame(bytes)) {
      store_.hear(frames.from, std::move(*frame));
    } else {
      log_warning("store {}: from node {:x}: {}", name(), frames.from.value, frame.error().message);
    }
  }
}

void StoreActor::manage(const ManageRange& wanted) {
  balancers::carry_out(
      wanted.command, store_,
      [this, who = current_sender()->address(), id = wanted.command.range](range::Outcome outcome) {
        send(caf::actor_cast<caf::actor>(who), RangeManaged{id, outcome});
      });
}

void StoreActor::command(const OperatorCommand& wanted) {
  admin::run_command(
      service_, view_, wanted.command,
      [this, who = current_sender()->address(), id = wanted.requester](admin::Answer answer) {
        send(caf::actor_cast<caf::actor>(who), Commanded{id, std::move(answer)});
      });
}

void StoreActor::write_records(RecordsWanted& wanted) {
  if (wanted.then) return service_.record_writer()->write(std::move(wanted.changes), wanted.then);
  service_.record_writer()->write(
      std::move(wanted.changes),
      [to = wanted.admin, done = std::move(wanted.done)](const Status& status) mutable {
        if (!status) done.answer = admin::Refused{status.error().message};
        send_to(caf::actor_cast<caf::actor>(to), std::move(done));
      });
}

void StoreActor::query(PartWanted wanted, const caf::actor& who) {
  enter();
  wanted.away = queries_.find_away(*wanted.what);
  if (wanted.away && !serves_.loop_actors.empty())
    return send_for(who, serves_.loop_actors.front(), std::move(wanted));
  queries_.answer(wanted, [this, who = who->address(), question = wanted.question,
                           actor = wanted.actor](admin::Part part) {
    send(caf::actor_cast<caf::actor>(who), PartInfo{question, actor, std::move(part)});
  });
}

admin::StoreReport StoreActor::report(admin::ReportWanted wanted) {
  admin::StoreReport report = queries_.report(wanted);
  node_.drops.take_from(service_.drops());
  report.failing = report.failing || setup_->log.failing();
  report.symptoms = symptoms_.look(*node_.tenant_rules.newest()->options, node_.usage);
  const StatList own = {
      {"skald_store_failing", "1 while the store cannot write to its disk", report.failing},
      {"skald_store_elections_total",
       "elections that this node has won after a range had lost its leader", report.elections},
      {"skald_store_copies", "copies of ranges that are open for backups", queries_.copies()},
      {"skald_store_tick_delay_max_seconds",
       "longest delay of the store's timer for Raft, leases and liveness since the node "
       "started",
       ticker_->longest_delay_us(), 1'000'000},
  };
  report.stats.insert(report.stats.end(), own.begin(), own.end());
  return report;
}

void StoreActor::on_round() noexcept {
  enter();
  const std::uint64_t end_us = Clock::monotonic_us() + timing::kStoreRoundUs;
  for (int steps = 1;; ++steps) {
    loop().run_ahead([this] { deliver(store_.take_mail()); });
    const bool gathered = store_.gather();
    if (gathered) carry_out();
    if (fail_point(FailPoint::apply_ms) > 0 && store_.host() != nullptr &&
        !store_.host()->to_apply().empty()) {
      delay_apply();
    }
    if (!store_.apply() && !gathered) break;
    if (steps < kStepsPerRound && Clock::monotonic_us() < end_us) continue;
    send(self(), Tick{});
    break;
  }
  store_.end_round();
  // Before the replies leave, because they may prompt the next requests.
  const auto gathering = store_.requests().gathering(node_.clock.now_us());
  loop().gather_for(gathering.us, gathering.bytes);
  loop().gather_syncs(store_.awaits_follower_first());
  carry_out();
}

void StoreActor::deliver(host::Mail& mail) {
  for (auto& [range, begun] : mail.replicas) {
    if (begun) {
      replicas_[range] = spawn_pinned<ReplicaActor, caf::hidden>(loop(), std::move(begun));
    } else {
      send_exit(replicas_.extract(range).mapped(), caf::exit_reason::user_shutdown);
    }
  }
  for (auto& [range, inputs] : mail.inputs) {
    send(replicas_.at(range), StepReplica{std::move(inputs)});
  }
}

// -- the Ready ------------------------------------------------------------------------------------

void StoreActor::carry_out() {
  stores::Ready& ready = service_.ready();
  if (ready.serve_until_us) {
    node_.serve_until_us[static_cast<std::size_t>(service_.kind())] = *ready.serve_until_us;
  }
  for (const host::Frame& frame : ready.frames) {
    if (!send_frame(frame)) store_.not_sent(frame);
  }
  if (node_.network != nullptr) {
    for (const host::Frame& frame : ready.frames) node_.network->flush(frame.to);
  }
  use_disks(ready);
  if (ready.tick_period_ms != 0) ticker_->set_period(ready.tick_period_ms * Clock::time_scale());
  if (ready.tick_within_ms != 0) ticker_->tick_within(ready.tick_within_ms);
  if (ready.round_within_us != 0) loop().wake_within(ready.round_within_us);
  for (const Notice& notice : ready.notices) log(notice);
  tell_node(ready);
  tell_of_epochs(ready);
  for (auto& [kind, cleanup] : ready.cleanups)
    send_to(node_.stores[static_cast<std::size_t>(kind)], CleanupPassed{std::move(cleanup)});
  tell_loops(ready);
  ready.clear();
}

bool StoreActor::send_frame(const host::Frame& frame) {
  if (node_.network == nullptr) return false;
  const gossip::Urgency urgency = frame.channel == host::Frame::Channel::lazy
                                      ? gossip::Urgency::tick
                                  : frame.has_requests() ? gossip::Urgency::commit
                                                         : gossip::Urgency::now;
  const bool is_bulk = frame.channel == host::Frame::Channel::bulk;
  return node_.network->queue(frame.to, is_bulk ? Channel::bulk : Channel::control, port_,
                              wire::encode(frame.body), urgency);
}

void StoreActor::use_disks(stores::Ready& ready) {
  Background& background = setup_->background;
  if (ready.flush_before_log) flush_barrier_.flush_first();
  if (!ready.log.empty())
    flush_barrier_.submit(std::move(ready.log), ready.commit, self(), ready.is_log_lazy);
  for (const range::LogFetch& fetch : ready.fetches) setup_->log.fetch(fetch, self());
  if (ready.flush) {
    flush_barrier_.flush(
        [self = self()](const Status& status) { send_to(self, DataFlushed{status}); });
  }
  if (ready.tidy) {
    background.submit([&data = store_.data(), piece = std::move(*ready.tidy), self = self()] {
      auto worth = host::tidy(data, piece);
      send_to(self, worth ? DataTidied{{}, *worth} : DataTidied{worth.error(), {}});
    });
  }
  if (ready.rewrite_log) setup_->log.rewrite(self());
  if (ready.trim_memory) background.submit(release_free_memory);
  if (!ready.to_free.empty()) {
    background.submit([all = std::move(ready.to_free)]() mutable { all.clear(); });
  }
  if (!ready.reopen || flush_barrier_.is_busy()) return;
  flush_barrier_.reset();
  if (!store_.reopen()) return;
  setup_->log.read(store_.options().host.number, range::applied_indexes(store_.data()), self());
}

void StoreActor::log(const Notice& notice) {
  log_notice(notice);
  if (notice.level == Notice::Level::fatal) write_last_lines();
  SKALD_ASSERT(notice.level != Notice::Level::fatal);
}

void StoreActor::tell_node(stores::Ready& ready) {
  node_.disk.note(ready.soundness);
  for (const Finding& found : ready.findings) node_.disk.note(found);
  if (ready.failing && std::exchange(is_failing_, *ready.failing) != *ready.failing) {
    is_failing_ ? ++node_.stores_failing : --node_.stores_failing;
  }
  if (auto& news = ready.announcement) {
    send(node_.cluster, StoreAnnounced{service_.kind(), std::move(news->says),
                                       std::move(news->loads), news->stamp_us});
  }
  if (!ready.waits_for.empty()) node_.waits_for.set(ready.waits_for);
  if (auto& known = ready.untimed)
    send(setup_->main, StoreUntimed{service_.kind(), known->stamp_us, std::move(known->voters)});
  if (auto& with = ready.started) {
    send(setup_->main,
         StoreReady{service_.kind(), with->ended, with->stamp_us, std::move(with->ranges)});
  }
  if (ready.handed_over) send(std::exchange(hands_over_for_, nullptr), HandedOver{});
}

void StoreActor::tell_of_epochs(stores::Ready& ready) {
  for (const LivenessEpoch epoch : ready.ended_here) {
    if (const auto by = ends_asked_by_.extract(epoch)) send(by.mapped(), EndEpochEverywhere{epoch});
  }
  if (const auto& lease = ready.liveness_lease) {
    if (lease->ended) send(setup_->main, EpochEnded{});
    node_.epoch_until_us = lease->until_us;
  }
  for (const LivenessEpoch epoch : ready.silent) {
    log_warning(
        "node {:016x} has not been heard for {} s: its liveness epoch ends, its sessions are "
        "detached",
        epoch.node.value, timing::kLivenessUs * Clock::time_scale() / 1'000'000);
  }
  for (const LivenessEpoch epoch : ready.over) {
    for (const StoreKind kind : {StoreKind::inbox, StoreKind::retain}) {
      send_to(node_.stores[static_cast<std::size_t>(kind)], EndEpochEverywhere{epoch});
    }
  }
  if (!ready.lapsed) return;
  for (const caf::actor& loop : serves_.loop_actors) send(loop, EpochsLapsed{*ready.lapsed});
}

void StoreActor::tell_loops(stores::Ready& ready) {
  for (SessionStateFound& one : ready.states) tell_loop(stores::loop_of(one.session), one);
  for (MessagesFetched& one : ready.fetched) tell_loop(stores::loop_of(one.session), one);
  for (RetainedRead& one : ready.retained) tell_loop(one.loop, one);
  for (Evicted& one : ready.gone) tell_loop(stores::loop_of(one.owner.session), one);
  for (auto& [loop, batch] : ready.batches) tell_loop(loop, batch);
  for (auto& [range, remove] : ready.removals) {
    send(serves_.route_keeper, EndedRoutes{range, std::move(remove)});
  }
  for (auto& [requester, replies] : ready.replies) {
    send(requesters_[requester], RangeReplies{service_.kind(), std::move(replies)});
  }
}

caf::actor spawn_store(Loop& loop, NodeState& node, std::shared_ptr<StoreSetup> setup,
                       caf::actor main) {
  setup->main = std::move(main);
  return spawn_pinned<StoreActor>(loop, node, std::move(setup));
}

}  // namespace skald::actors
