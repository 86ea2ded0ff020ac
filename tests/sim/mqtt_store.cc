#include "tests/sim/mqtt_store.h"

#include <algorithm>

#include "config/base/assert.h"
#include "kv/range/read_stores.h"
#include "kv/timing.h"
#include "mqtt/broker/store_view.h"
#include "mqtt/dist/codec.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/inbox/machine.h"
#include "mqtt/retain/codec.h"

namespace skald::sim {
namespace {

constexpr std::size_t kApplyBytes = 4000;
constexpr std::uint32_t kSweep = 3;  // routes of an ended life that go in one command
constexpr std::size_t kSnapshotsAtOnce = 4;
constexpr Micros kSnapshotIdle = 20 * kSecond;
constexpr Micros kPassedOn = 10 * kSecond;  // as in actors/store/store_actor.cc

}  // namespace

MqttStore::MqttStore(StoreKind kind, const Place& place, Scheduler& scheduler, Disk& disk,
                     Host& host, Random random)
    : kind_(kind),
      place_(place),
      scheduler_(scheduler),
      disk_(disk),
      host_of_(host),
      random_(random) {
  auto engine = std::make_unique<store::MemoryEngine>();
  engine_ = engine.get();
  auto opened = store::DataStore::open(std::move(engine));
  SKALD_ASSERT(opened.ok());
  data_ = std::move(*opened);
}

std::unique_ptr<range::Machine> MqttStore::make_machine() const {
  if (kind_ == StoreKind::dist) return std::make_unique<dist::Machine>(seed_, 0, place_.node);
  if (kind_ == StoreKind::retain) return std::make_unique<retain::Machine>(seed_);
  return std::make_unique<inbox::Machine>();
}

/// As actors/store/make_host.cc does.
range::HostOptions MqttStore::host_options() const {
  range::HostOptions options;
  options.range.store = range::StoreId{place_.node.value};
  options.range.keep_entries = alone() ? 0 : 20;  // so that snapshots are sent, too
  if (!alone() && kind_ != StoreKind::inbox) {
    options.range.serve_lease_us = timing::kServeLeaseUs;
  }
  options.number = static_cast<store::StoreNumber>(kind_);
  options.make_machine = [this] { return make_machine(); };
  return options;
}

void MqttStore::start(std::uint64_t seed) {
  ++process_;
  seed_ = seed;
  broker::InboxPeers::Store& self = *this;
  sessions_.emplace(self, out_, process_ << 32);
  ends_.emplace(kind_, kSweep);
  out_.parcels.resize(place_.loops);
  host_ = std::make_unique<range::StoreHost>(host_options(), random_.fork());
  snapshots_out_ = std::make_unique<range::SnapshotSenders>(*data_, range::SnapshotOptions{},
                                                            (process_ << 32) + 1);
  snapshots_in_ =
      std::make_unique<range::SnapshotReceivers>(*data_, kSnapshotsAtOnce, kSnapshotIdle);
  range::HostStart found = *range::read_log(log_, static_cast<store::StoreNumber>(kind_));
  range::add_data(found, *data_);
  const bool fresh = found.logs.empty() && found.data.empty();
  const Status started = host_->start(std::move(found));
  SKALD_ASSERT(started.ok());
  if (fresh) bootstrap();
  for (const auto& [id, range] : host_->ranges()) {
    if (range->initialised()) known_.learn(range->descriptor());
  }
  run();
  for (const auto& [id, range] : host_->ranges()) {
    if (range->raft().config().voters == std::vector{range->id()}) range->campaign();
  }
  tick();
}

/// All stores begin with the same ranges; how a cluster grows is the balancers' matter.
void MqttStore::bootstrap() {
  std::vector<range::Boundary> boundaries{range::Boundary{}};
  if (kind_ == StoreKind::inbox) boundaries = inbox::initial_boundaries(place_.inbox_ranges);
  std::uint64_t id = static_cast<std::uint64_t>(kind_) * 100;
  for (range::Boundary& boundary : boundaries) {
    range::Descriptor descriptor;
    descriptor.id = RangeId{++id};
    descriptor.boundary = std::move(boundary);
    descriptor.epoch = {1, 1};
    for (std::uint32_t node = 1; node <= place_.nodes; ++node) {
      const bool votes = node <= place_.voters;
      if (!votes && kind_ == StoreKind::inbox) break;
      descriptor.replicas.push_back(
          {range::StoreId{node}, ReplicaId{node},
           votes ? range::Replica::Role::kVoter : range::Replica::Role::kLearner});
    }
    if (place_.node.value > descriptor.replicas.size()) continue;
    const store::Space space = data_->allocate_space();
    host_->bootstrap(descriptor, space, data_->allocate_space());
  }
}

void MqttStore::crash() {
  ++process_;
  snapshots_out_.reset();
  snapshots_in_.reset();
  host_.reset();
  asks_.clear();
  replicas_.clear();
  out_ = {};
  expiring_ = false;
  ends_asked_by_.clear();
  lives_ = {};
  known_ = {};
  landscape_ = {};
  requests_.clear();
  replies_.clear();
  announced_.clear();
  serve_until_us_.clear();
  engine_->crash(random_.one_in(2) ? 0 : random_.below(engine_->unflushed() + 1));
  SKALD_ASSERT(data_->reopen().ok());
}

bool MqttStore::is_ready() {
  if (alone()) return broker::leads_all(*host_);
  if (!broker::all_led(known_, landscape_)) return false;
  return kind_ == StoreKind::inbox || broker::serves_all(*host_, scheduler_.now());
}

std::vector<range::Descriptor> MqttStore::ranges() const {
  std::vector<range::Descriptor> all;
  for (const auto& [id, descriptor] : known_.ranges()) all.push_back(descriptor);
  return all;
}

void MqttStore::for_each_name(const std::function<void(std::string_view)>& visit) const {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    static_cast<inbox::Machine&>(range->machine()).machine().for_each_name(visit);
  }
}

std::size_t MqttStore::evictions() const {
  std::size_t n = 0;
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    n += static_cast<inbox::Machine&>(range->machine()).machine().evictions().size();
  }
  return n;
}

LifeNumber MqttStore::ended_life(NodeId node) const {
  LifeNumber ended;
  for (const auto& [id, range] : host_->ranges()) {
    if (range->initialised()) ended = std::max(ended, range->applier().lanes().ended(node));
  }
  return ended;
}

void MqttStore::gather_ended(std::map<NodeId, LifeNumber>& newest) const {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    for (const auto& [node, number] : range->applier().lanes().ended()) {
      newest[node] = std::max(newest[node], number);
    }
  }
}

std::string MqttStore::left_of(const std::map<NodeId, LifeNumber>& ended) const {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    for (const auto& [node, number] : ended) {
      const std::string what = "life " + std::to_string(number.value) + " of node " +
                               std::to_string(node.value) + " in range " + std::to_string(id.value);
      if (!range->applier().lanes().has_ended({node, number})) return what + " goes on";
      if (kind_ != StoreKind::dist) continue;
      const auto& routes = static_cast<dist::Machine&>(range->machine()).machine().table();
      if (routes.has_routes({node, number})) return what + " has left routes";
    }
  }
  return {};
}

std::uint64_t MqttStore::stamp_us() const {
  std::uint64_t stamp = 0;
  for (const auto& [id, range] : host_->ranges()) {
    if (range->initialised()) stamp = std::max(stamp, range->applier().stamp_us());
  }
  return stamp;
}

broker::InboxReplica& MqttStore::replica(RangeId range) {
  return replicas_.try_emplace(range, range).first->second;
}

// -- rounds

void MqttStore::tick() {
  for (const auto& end : ends_->tick(scheduler_.now(), known_)) ask(end);
  host_->tick(scheduler_.now(), host_of_.wall_us());
  if (!alone()) {
    poll_snapshots();
    announce();
    if (kind_ == StoreKind::dist) tick_lives();
    const Micros before = scheduler_.now() - std::min(scheduler_.now(), kPassedOn);
    lose_asks({}, before);
    sessions_->lose({}, before / kMillisecond);
  }
  tick_replicas();
  run();
}

void MqttStore::tick_replicas() {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised() || range->needs_rebuild()) continue;
    if (kind_ == StoreKind::inbox) {
      propose(id, replica(id).tick(*range, host_of_.wall_us()));
      replica(id).repeat(*range, host_of_.life(), scheduler_.now(), out_);
    } else if (kind_ == StoreKind::retain && !expiring_ && range->leads_up_to_date()) {
      const auto due = static_cast<retain::Machine&>(range->machine()).machine().next_expiry_ms();
      if (!due || *due > host_of_.wall_us() / 1000) continue;
      expiring_ = true;
      propose(id, retain::encode_command(retain::Expire{}));
    }
  }
}

void MqttStore::flush() {
  SKALD_ASSERT(data_->flush().ok());
  for (const store::ReplicaRecord& record : data_->replicas()) {
    const auto flushed = data_->flushed(record.range);
    const range::Range* range = host_->find(record.range);
    if (range == nullptr || range->id() != record.replica || !flushed) continue;
    host_->flushed(record.range, *flushed);
  }
  run();
}

void MqttStore::run() {
  if (running_) return;
  running_ = true;
  while (step()) {
  }
  running_ = false;
  host_of_.on_round(*this);  // parcels first: see StoreActor::on_round
  flush_peers();
}

bool MqttStore::step() {
  range::HostReady ready = host_->take_ready();
  const bool carried = !ready.empty();
  if (carried) carry_out(std::move(ready));
  for (const RangeId id : host_->to_rebuild()) rebuild(*host_->find(id));
  const std::vector<RangeId> due = host_->to_apply();
  for (const RangeId id : due) {
    const store::DataBatch batch =
        host_->apply(id, kApplyBytes, [this] { return data_->allocate_space(); });
    SKALD_ASSERT(data_->write(batch).ok());
    range::Range* range = host_->find(id);
    if (range == nullptr) continue;
    SKALD_ASSERT(!range->halted());
    tell_applied(*range);
  }
  return carried || !due.empty();
}

void MqttStore::learn(const range::Descriptor& range) {
  if (known_.learn(range) && kind_ == StoreKind::inbox) out_.tell(range);
}

void MqttStore::tell_applied(range::Range& range) {
  learn(range.descriptor());
  host_of_.on_applied(*this, range);
  if (!alone()) host_->published(range.key().range, range.applier().applied().index);
}

void MqttStore::carry_out(range::HostReady ready) {
  for (const range::HostReady::Serve& serve : ready.serve) {
    serve_until_us_[serve.range] = serve.until_us;
  }
  for (range::Packet& packet : ready.packets) send(std::move(packet));
  for (const store::DataBatch& batch : ready.data) SKALD_ASSERT(data_->write(batch).ok());
  if (ready.flush) SKALD_ASSERT(data_->flush().ok());
  for (const store::Space space : ready.abandon) SKALD_ASSERT(data_->abandon_space(space).ok());
  if (!ready.log.empty()) {
    const auto set = std::make_shared<const store::WriteSet>(std::move(ready.log));
    disk_.submit({[this, set] { SKALD_ASSERT(log_.append(*set).ok()); },
                  [this, commit = ready.commit, process = process_] {
                    if (process != process_) return;
                    host_of_.awake([this, commit] {
                      host_->logged(commit);
                      run();
                    });
                  }});
  }
  for (const auto& one : ready.replies) answer(one);
  for (const range::HostReady::Effect& one : ready.effects) {
    range::Range* range = host_->find(one.range);
    if (range != nullptr && kind_ == StoreKind::inbox) {
      replica(one.range).effect(*range, one.effect.bytes, host_of_.life(), scheduler_.now(), out_);
    }
  }
  for (const auto& wanted : ready.snapshots) snapshots_out_->start(wanted, scheduler_.now());
  for (const auto& ack : ready.acks) snapshots_out_->on_ack(ack, scheduler_.now());
  if (!ready.snapshots.empty() || !ready.acks.empty()) poll_snapshots();
}

void MqttStore::rebuild(range::Range& range) {
  const store::ReplicaRecord& record = range.applier().record();
  auto local = data_->iterate({{{}, record.local_space}});
  SKALD_ASSERT(local.ok());
  for (; local->valid(); local->next()) {
    SKALD_ASSERT(range.rebuild_local(local->key(), local->value()).ok());
  }
  auto all = data_->iterate(record.extents);
  SKALD_ASSERT(all.ok());
  for (; all->valid(); all->next()) {
    const range::Record one{all->key(), all->value()};
    SKALD_ASSERT(range.rebuild_chunk({&one, 1}).ok());
  }
  range.rebuild_finish();
  tell_applied(range);
}

}  // namespace skald::sim
