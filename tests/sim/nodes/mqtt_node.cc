#include "tests/sim/nodes/mqtt_node.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "kv/timing.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/login_scheduler.h"
#include "mqtt/access/tenant/free_disk.h"
#include "mqtt/node/stores/dist_service.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/record_writer.h"
#include "mqtt/state/inbox/keys.h"
#include "tests/sim/nodes/mqtt_node_parts.h"
#include "tests/sim/nodes/mqtt_socket.h"
#include "tests/sim/nodes/node_admin.h"
#include "tests/sim/nodes/node_control.h"
#include "tests/sim/nodes/node_monitor.h"
#include "tests/sim/nodes/store_shell.h"

namespace skald::sim {
namespace {

auth::DirectoryRef nobody(bool has_tenants) {
  auto made =
      auth::Directory::make({.allow_anonymous = has_tenants, .certified_users = has_tenants});
  SKALD_ASSERT(made.ok());
  return *made;
}

}  // namespace

MqttCluster::MqttCluster(const MqttNodeOptions& options, const NetworkOptions& network,
                         Scheduler& scheduler, Trace& trace, Random random)
    : links(scheduler, random.fork(), network),
      options_(options),
      scheduler_(scheduler),
      trace_(trace),
      random_(random) {
  while (nodes.size() < options.nodes) seeds.push_back(add().address);
}

MqttNode& MqttCluster::add(const std::function<void(config::Options&)>& edit) {
  const NodeId id{nodes.size() + 1};
  MqttNodeOptions own = options_;
  if (own.zones > 0) own.config.node.zone = std::to_string(id.value % own.zones);
  if (own.has_admin) own.config.node.name = "n" + std::to_string(id.value);
  if (edit) edit(own.config);
  return *nodes.emplace_back(
      std::make_unique<MqttNode>(id, own, *this, scheduler_, trace_, random_.fork()));
}

std::unique_ptr<MqttCluster> MqttCluster::blank_twin() {
  auto twin =
      std::make_unique<MqttCluster>(options_, NetworkOptions{}, scheduler_, trace_, random_.fork());
  while (twin->nodes.size() < nodes.size()) twin->add();
  twin->first_process = random_.next();
  return twin;
}

bool MqttCluster::run_until(const std::function<bool()>& is_done, Micros most) {
  for (const Micros end = scheduler_.now() + most; !is_done();) {
    if (!scheduler_.step(end)) return false;
  }
  return true;
}

std::vector<MqttNode*> MqttCluster::in_use() const {
  std::vector<MqttNode*> all;
  for (const auto& node : nodes) {
    if (!node->is_retired) all.push_back(node.get());
  }
  return all;
}

MqttNode::MqttNode(NodeId id, const MqttNodeOptions& options, MqttCluster& cluster,
                   Scheduler& scheduler, Trace& trace, Random random)
    : address("n" + std::to_string(id.value)),
      id_(id),
      options_(options),
      cluster_(cluster),
      scheduler_(scheduler),
      trace_(trace),
      random_(random),
      disk_(scheduler, random_.fork(), options.disk),
      view_(std::make_unique<View>(*this)) {
  set_clock(machine_clock_.true_us() +
            mix_seed(options.clock_skew + id.value) % (options.clock_skew + 1));
  users_ = nobody(options.has_tenants);
  file_ = std::make_shared<const setup::File>(options.config, *users_);
  if (options.voters != 0) directory_.cluster = ClusterId{1};
  for (const StoreKind kind : kStoreKinds) {
    stores_.push_back(std::make_unique<StoreShell>(*this, kind));
  }
}

MqttNode::~MqttNode() { admin_.reset(); }  // its clients close their sockets

// -- the process

void MqttNode::start() {
  SKALD_ASSERT(!up_);
  ++process_;
  up_ = true;
  trace_.fold(1, id_.value, process_);
  if (trace_.loud()) trace_.say(id_.value, "starts");
  clock_ =
      node::StartClock({directory_.clock, directory_.in_use, std::exchange(trusts_clock, false)});
  time_ = {};
  time_.set(monotonic_us(),
            machine_clock_.wall_us() - (machine_ms() - clock_.own(machine_ms()).node_ms()) * 1000);
  epoch_ = {id_, EpochNumber{0}};
  level_ = kOldestLevel;
  rewritten_.clear();
  file_outcome = nullptr;
  refusal.clear();
  health_ = {.damage = directory_.lacks_log ? "the log is damaged" : "",
             .set_aside_bytes = directory_.set_aside_bytes};
  is_verifying_ = false;
  totals_ = std::make_unique<Totals>();
  budgets_ = std::make_unique<tenant::StorageBudgets>();
  totals_->set_connections_max(options_.connections_max);
  records_ = std::make_shared<const records::Table>();
  receivers_ = std::make_unique<dispatch::NodeReceivers>();
  hash_seed_ = random_.next();
  receivers_->seed(hash_seed_);
  in_memory_sessions_ = std::make_unique<inbox::InMemorySessions>();
  waits_for_.clear();
  if (options_.has_admin) begin_rules();
  control_ = std::make_unique<Control>(*this);
  if (options_.has_admin) {
    monitor_ = std::make_unique<Monitor>(*this);
    admin_ = std::make_unique<Admin>(*this);
  }
  if (!alone()) cluster_.links.start(machine(), *control_);
  beat(0);
}

void MqttNode::step_clock(std::int64_t by_ms) {
  set_clock(machine_clock_.wall_us() + static_cast<std::uint64_t>(by_ms) * 1000);
}

void MqttNode::set_clock(Micros us) {
  machine_clock_.set_wall(us);
  if (up_) control_->watch_clock();
}

void MqttNode::crash() {
  if (!up_) return;
  trace_.fold(2, id_.value, process_);
  if (trace_.loud()) trace_.say(id_.value, "crashes");
  ++process_;
  up_ = serves_ = false;
  paused_until_ = epoch_until_ = 0;
  ended_.clear();
  deferred_.clear();
  if (!alone()) cluster_.links.stop(machine());
  disk_.crash();
  admin_.reset();
  for (const auto& store : stores_) store->crash();
  for (auto& [id, socket] : sockets_) socket->process_died(random_);
  mailboxes_.clear();
  // Destroy the sockets before the loops, because their sessions use the loops' workspaces.
  sockets_.clear();
  loops_.clear();
  ended_loops_.clear();
  keeper_.reset();
  control_.reset();
  monitor_.reset();
  receivers_.reset();
  in_memory_sessions_.reset();
  stuck_ = {};
  last_times_.clear();
  stories_.clear();
  retained_.reset();
}

void MqttNode::stop() {
  control_->leave([this] { crash(); });
}

Result<std::string> MqttNode::command(const Command& command) {
  std::optional<cluster::Controls::Change> change;
  const Result<std::string> answer = control_->command([&](cluster::Cluster& cluster) {
    cluster.controls().follow();
    Result<std::string> said = command(cluster);
    change = cluster.controls().take_change();
    return said;
  });
  if (!change) return answer;
  const Status done = change_records(
      {{records::key_of(records::Kind::setting, change->name), change->value, change->expected}});
  return done ? answer : done.error();
}

void MqttNode::set_totals(const config::TenantSettings& settings) {
  totals_->usage().set_limits(auth::kDefaultTenant, settings);
}

void MqttNode::call_store(StoreKind kind, std::function<void(stores::Service&)> what) {
  store(kind).tell(std::move(what));
}

Status MqttNode::change_records(records::Changes changes) {
  const auto answer = std::make_shared<std::optional<Status>>();
  store(StoreKind::dist).tell([answer, changes](stores::Service& service) {
    service.record_writer()->write(changes, [answer](const Status& status) { *answer = status; });
  });
  const Micros end = scheduler_.now() + 2 * timing::kAwaitCommitsUs;
  while (!*answer && up_ && scheduler_.step(end)) {
  }
  return answer->value_or(Error{"the node does not answer"});
}

Status MqttNode::raise_level(std::uint32_t level) {
  bool raises = false;
  const auto checked = command([&](cluster::Cluster& cluster) -> Result<std::string> {
    const Result<cluster::LevelVerdict> verdict = cluster.check_level(level);
    if (!verdict) return verdict.error();
    raises = verdict->raises;
    return verdict->answer;
  });
  if (!raises) return checked ? Status() : checked.error();
  const auto answer = std::make_shared<std::optional<Status>>();
  store(StoreKind::dist).tell([answer, level](stores::Service& service) {
    service.levels().raise(level, [answer](const Status& status) { *answer = status; });
  });
  const Micros end = scheduler_.now() + 2 * timing::kAwaitCommitsUs;
  while (!*answer && up_ && scheduler_.step(end)) {
  }
  return answer->value_or(Error{"the node does not answer"});
}

void MqttNode::end_as_too_old(std::string why) {
  SKALD_ASSERT(why.contains("later release") || why.contains("clone"));
  refusal = std::move(why);
  after(0, [this] { crash(); });
}

node::State MqttNode::state() const { return up_ ? control_->state() : node::State{}; }

const std::vector<problem::Problem>& MqttNode::problems() const {
  return monitor_->watch().problems();
}

std::function<void()> MqttNode::copy_disk(bool only_stores, MqttNode* onto) {
  MqttNode& to = onto != nullptr ? *onto : *this;
  std::vector<std::function<void()>> copies;
  for (const StoreKind kind : kStoreKinds) copies.push_back(store(kind).copy_disk(to.store(kind)));
  return [&to, copies, only_stores, directory = directory_] {
    SKALD_ASSERT(!to.up_);
    if (!only_stores) to.directory_ = directory;
    for (const auto& put_back : copies) put_back();
  };
}

std::vector<std::pair<StoreKind, range::Descriptor>> MqttNode::replicas() const {
  std::vector<std::pair<StoreKind, range::Descriptor>> all;
  for (const StoreKind kind : kStoreKinds) {
    for (range::Range* range : store(kind).ranges()) all.emplace_back(kind, range->descriptor());
  }
  return all;
}

std::vector<range::Range*> MqttNode::ranges(StoreKind kind) const { return store(kind).ranges(); }

std::vector<std::string> MqttNode::keys(StoreKind kind, const range::Range& range) const {
  std::vector<std::string> keys;
  auto at = store(kind).store().data().iterate(range.applier().record().extents);
  if (!at) return keys;
  for (at->seek(""); at->valid(); at->next()) keys.emplace_back(at->key());
  return keys;
}

void MqttNode::break_data(StoreKind kind, Micros duration) { store(kind).break_data(duration); }

bool MqttNode::split_inbox(std::uint64_t hint, RangeId child) {
  const std::string key(1, static_cast<char>(hint >> 56));
  StoreShell& inboxes = store(StoreKind::inbox);
  const range::Range* range = state().has_stores() && paused_until_ == 0
                                  ? inboxes.store().placement().led_here(key)
                                  : nullptr;
  if (range == nullptr) return false;
  const wire::Request split{range->key().range,
                            range::ManageRequest{0, range->epoch(), range::SplitAt{key, child}}};
  inboxes.tell([split](stores::Service& service) {
    if (service.store().host() == nullptr) return;
    service.store().request(split, [](const range::Reply&) {});
  });
  return true;
}

std::size_t MqttNode::inbox_splits() const {
  if (!serves_) return 0;
  return store(StoreKind::inbox).store().placement().known().ranges().size() - first_inbox_ranges();
}

NodeId MqttNode::leader_of(const std::string& client) const {
  return leader_at(StoreKind::inbox,
                   inbox::inbox_prefix({std::string(auth::kDefaultTenant), client}));
}

NodeId MqttNode::leader_at(StoreKind kind, const std::string& key) const {
  const NodeId elsewhere = store(kind).store().placement().leader_elsewhere(key);
  return elsewhere ? elsewhere : id_;
}

std::size_t MqttNode::sessions() const {
  std::size_t count = 0;
  for (range::Range* range : store(StoreKind::inbox).ranges()) {
    stores::inbox_of(*range).for_each_name([&count](std::string_view) { ++count; });
  }
  return count;
}

void MqttNode::pause(Micros duration) {
  if (!up_ || paused_until_ != 0) return;
  if (trace_.loud()) trace_.say(id_.value, "stands still for " + std::to_string(duration / 1000));
  paused_until_ = scheduler_.now() + duration;
  scheduler_.after(duration, [this, process = process_] {
    if (process != process_) return;
    paused_until_ = 0;
    while (!deferred_.empty() && paused_until_ == 0) {
      const Letter letter = std::move(deferred_.front());
      deferred_.pop_front();
      letter();
    }
  });
}

void MqttNode::awake(Letter letter) {
  if (paused_until_ == 0) return letter();
  deferred_.push_back(std::move(letter));
}

void MqttNode::after(Micros delay, Letter letter) {
  scheduler_.after(delay, [this, process = process_, letter = std::move(letter)]() mutable {
    if (process == process_) awake(std::move(letter));
  });
}

void MqttNode::post(Actor to, Letter letter) {
  std::deque<Letter>& mailbox = mailboxes_[to];
  mailbox.push_back(std::move(letter));
  if (mailbox.size() == 1)
    after(options_.work_time + random_.below(options_.message_delay + 1), [this, to] { work(to); });
}

void MqttNode::work(Actor actor) {
  // Usually handle several messages at once, as a thread with a full mailbox does.
  Micros busy = 0;
  std::deque<Letter>& mailbox = mailboxes_[actor];
  for (std::uint64_t n = 1 + random_.below(8); n > 0 && !mailbox.empty(); --n) {
    busy += options_.work_time;
    const Letter letter = std::move(mailbox.front());
    letter();
    mailbox.pop_front();
  }
  if (mailbox.empty()) return;
  after(busy + random_.below(options_.message_delay + 1), [this, actor] { work(actor); });
}

/// One periodic tick drives all timers of a process, as in actors/loop/ticker.h. The stores tick
/// first, and then the network.
void MqttNode::beat(std::uint64_t beat_ms) {
  after(timing::kTickUs, [this, beat_ms] { beat(beat_ms + timing::kTickMs); });
  for (const auto& store : stores_) store->beat(beat_ms);
  if (!alone()) {
    const bool is_idle = cluster_.links.is_idle(machine());
    if (beat_ms % (is_idle ? timing::kIdleNetworkMs : timing::kNetworkTickMs) == 0) {
      after(timing::kNetworkBehindMs * kMillisecond + options_.message_delay,
            [this] { cluster_.links.flush(machine()); });
    }
    cluster_.links.tick(machine());
  }
  if (beat_ms % timing::kClusterTickMs == 0) measure_room();
  if (state().has_epoch()) verify_files();
  control_->beat(beat_ms);
  if (admin_ && serves_ && beat_ms % timing::kClusterTickMs == 0) follow_records();
  if (admin_ && beat_ms % 1000 == 0) {
    post(kControl, [this] { monitor_->tick(); });
    admin_->tick();
  }
  tell_keeper([this](broker::RouteKeeper& keeper) { keeper.tick(monotonic_us()); });
}

std::uint64_t MqttNode::used_disk() const {
  std::uint64_t bytes = directory_.set_aside_bytes.value_or(0);
  for (const auto& store : stores_) bytes += store->used_disk();
  return bytes;
}

void MqttNode::measure_room() {
  std::uint64_t free = capacity.disk - std::min(capacity.disk, used_disk());
  is_disk_low_ = free == 0;
  if (capacity.disk != kBoundless.disk) {
    constexpr std::uint64_t kReserve = 4 << 20;  // GreedyTenant fails beyond it
    const std::uint64_t size = capacity.disk + kReserve;
    disk_room = {size - std::min(size, used_disk()), kReserve, used_disk()};
    free = tenant::free_disk(disk_room, *budgets_);
    if (trace_.loud()) {
      std::string text = "KiB of the stores:";
      for (const auto& store : stores_) text += " " + std::to_string(store->used_disk() >> 10);
      trace_.say(id_.value, text);
    }
  }
  for (const Notice& notice :
       budgets_->measure({address, free, capacity.memory, state().limits_room(),
                          capacity.disk != kBoundless.disk && disk_room.is_full(), level_})) {
    if (trace_.loud()) trace_.say(id_.value, notice.text);
  }
}

std::map<std::string, tenant::Amount, std::less<>> MqttNode::charges() const {
  const tenant::StorageBudgets::NodeBudgets own = budgets_->nodes().front();
  std::map<std::string, tenant::Amount, std::less<>> all;
  for (const auto& [name, bytes] : own.disk->held) all[name].disk = bytes;
  for (const auto& [name, bytes] : own.memory.held) all[name].memory = bytes;
  return all;
}

void MqttNode::begin_epoch(EpochNumber number) {
  epoch_.number = number;
  for (const auto& store : stores_) {
    store->tell([this](stores::Service& service) { service.end_epoch(epoch_before()); });
  }
}

void MqttNode::create_loops() {
  served_.push_back(epoch_.number);
  const std::uint64_t seed = random_.next();
  // The broker delivers to a large number of persistent subscribers in batches ("slices"). On half
  // of the nodes, lower the thresholds so that a few subscribers are enough to exercise that code.
  const auto fleet =
      seed % 2 == 0 || !options_.has_small_slices
          ? dispatch::FleetOptions{}
          : dispatch::FleetOptions{.above = 1 + seed / 2 % 3, .slice = 1 + seed / 6 % 3};
  keeper_ = std::make_unique<broker::RouteKeeper>(epoch_, store(StoreKind::dist).started()->ranges);
  for (std::uint16_t index = 0; index < options_.loops; ++index) {
    loops_.push_back(std::make_unique<Loop>(*this));
    Loop& loop = *loops_.back();
    loop.index = index;
    const broker::Node node{.options = options_.config,
                            .epoch = epoch_,
                            .seed = seed,
                            .loops = options_.loops,
                            .queue_memory_bytes = options_.delivery_bytes,
                            .users = users_,
                            .inbox_ranges = store(StoreKind::inbox).started()->ranges,
                            .retain_ranges = store(StoreKind::retain).started()->ranges,
                            .receivers = *receivers_,
                            .usage = *totals_,
                            .budgets = *budgets_,
                            .shared = *this,
                            .client_log = loop.client_log,
                            .in_memory_sessions = alone() && options_.has_in_memory_sessions
                                                      ? in_memory_sessions_.get()
                                                      : nullptr,
                            .fleet = fleet,
                            .stories = stories_[index]};
    loop.broker = std::make_unique<broker::Broker>(node, index, wall_us() / 1000);
    stories_[index] = loop.broker->stories();
  }
  for (const auto& store : stores_) {
    store->tell([this](stores::Service& service) { service.serve(epoch_); });
  }
}

void MqttNode::start_loops() {
  serves_ = true;
  if (trace_.loud()) trace_.say(id_.value, "serves");
  if (admin_) {
    view_->published.answered_us = monotonic_us();
    rules_.take(*records_, author());
    tell_rules();
  }
  tick_loops();
}

void MqttNode::end_loops() {
  ++epochs_;
  keeper_.reset();
  if (admin_) {
    monitor_->begin_anew();
    admin_->begin_anew();
    for (const NodeId node : control_->connected())
      admin_->tell([node](admin::Dispatcher& to) { to.on_peer(node, true); });
  }
  for (auto& loop : std::exchange(loops_, {})) {
    loop->has_ended = true;
    ended_loops_.push_back(std::move(loop));
  }
  for (const auto& store : stores_) {
    store->tell([this](stores::Service& service) { service.serve({id_, {}}); });
  }
}

// -- damage

void MqttNode::rot(Rot how, StoreKind kind) {
  if (trace_.loud())
    trace_.say(id_.value,
               "rots in way " + std::to_string(static_cast<int>(how)) + ": " + store_name(kind));
  directory_.is_rotten = true;
  directory_.lacks_log |= how == Rot::kLog;
  store(kind).rot(how);
}

/// Does the work of the Scrubber. A pass misses what rots after its beginning.
void MqttNode::verify_files() {
  const auto pass = is_verifying_ ? std::nullopt : health_.next_pass(wall_us() / 1000);
  if (!pass) return;
  is_verifying_ = true;
  after(scrub_time, [this, pass, is_rotten = directory_.is_rotten] {
    is_verifying_ = false;
    if (admin_) health_.percent = 100;
    is_rotten ? health_.note(Error{"a file is damaged", true})
              : void(health_.verified_ms = pass->since_ms);
  });
}

std::set<RangeId> MqttNode::logged_ranges() const {
  std::set<RangeId> all;
  for (const auto& store : stores_) all.merge(store->logged_ranges());
  return all;
}

void MqttNode::rebuild(NodeId successor, ClusterId cluster) {
  if (trace_.loud()) trace_.say(id_.value, "goes on as node " + std::to_string(successor.value));
  MqttNode& blank = cluster_.node(successor);
  blank.address = address;
  blank.supported_level = supported_level;
  blank.directory_ = {
      .cluster = cluster,
      .members = directory_.members,
      .removed = directory_.removed,
      .rebuilt_ms = wall_us() / 1000,
      .set_aside_bytes = health_.is_apart() ? used_disk() : directory_.set_aside_bytes};
  on_rebuild(blank);
}

// -- state shared by all loops

std::string_view MqttNode::intern(std::string_view tenant) {
  const auto found = names_.find(tenant);
  if (found != names_.end()) return *found->second;
  return *names_.emplace(tenant, std::make_unique<std::string>(tenant)).first->second;
}

std::shared_ptr<const retain::RetainSnapshot> MqttNode::newer_retained(std::uint64_t& version) {
  if (retained_version_ == version) return nullptr;
  version = retained_version_;
  return retained_ ? std::make_shared<const retain::RetainSnapshot>(retained_->snapshot())
                   : nullptr;
}

EpochNumber MqttNode::ended(NodeId node) const {
  const auto found = ended_.find(node);
  return found == ended_.end() ? EpochNumber{} : found->second;
}

// -- from the stores

void MqttNode::carry_out(StoreKind kind, stores::Ready& ready) {
  using node::Lifecycle;
  if (const auto& known = ready.untimed) {
    clock_.on_stamp(known->stamp_us);
    if (kind == StoreKind::dist) clock_.on_voters(known->voters);
    control_->watch_clock();
  }
  if (const auto& with = ready.started) {
    control_->tell_lifecycle([this, ended = with->ended, stamp_us = with->stamp_us](Lifecycle& to) {
      clock_.on_stamp(stamp_us);
      to.store_started(ended);
    });
  }
  if (ready.handed_over) control_->tell_lifecycle(&Lifecycle::handed_over);
  if (std::ranges::count(ready.ended_here, epoch_before()) > 0 &&
      store(kind).is_first_end(epoch_.number)) {
    control_->tell_lifecycle(&Lifecycle::last_epoch_ended);
  }
  if (ready.liveness_lease) epoch_until_ = ready.liveness_lease->until_us;
  if (ready.liveness_lease && ready.liveness_lease->ended)
    control_->tell_lifecycle(&Lifecycle::epoch_ended);
  for (const LivenessEpoch epoch : ready.silent) epoch_is_silent(epoch);
  for (const LivenessEpoch epoch : ready.over) {
    for (const StoreKind other : {StoreKind::inbox, StoreKind::retain}) {
      store(other).tell([epoch](stores::Service& service) { service.end_epoch(epoch); });
    }
  }
  for (const auto& passed : ready.cleanups) {
    const bool may_end = passed.first == StoreKind::inbox &&
                         passed.second->stages.front() == stores::Cleanup::Stage::sessions;
    after(may_end ? cleanup_delay : 0, [this, passed] {
      call_store(passed.first, [passed](stores::Service& to) { to.take_cleanup(passed.second); });
    });
  }
  tell_loops(ready);
  for (auto& [requester, replies] : ready.replies)
    send_replies(kind, requester, std::move(replies));
}

void MqttNode::tell_loops(stores::Ready& ready) {
  for (std::uint16_t loop = 0; ready.lapsed && loop < loops_.size(); ++loop) {
    tell(loop, [epochs = *ready.lapsed](broker::Broker& broker) { broker.on_lapsed(epochs); });
  }
  for (const broker::SessionStateFound& found : ready.states) {
    tell_loop_of(found.session, [found](broker::Broker& broker) { broker.on_state(found); });
  }
  for (broker::MessagesFetched& one : ready.fetched) {
    auto fetched = std::make_shared<const broker::MessagesFetched>(std::move(one));
    tell_loop_of(fetched->session,
                 [fetched](broker::Broker& broker) { broker.on_fetched(*fetched); });
  }
  for (const broker::RetainedRead& read : ready.retained)
    tell_loop_of(read.loop, [read](broker::Broker& broker) { broker.on_retained_read(read); });
  for (const broker::Evicted& gone : ready.gone) {
    tell_loop_of(gone.owner.session, [gone](broker::Broker& broker) { broker.on_gone(gone); });
  }
  for (auto& [loop, one] : ready.batches) {
    auto inbox_batch = std::make_shared<const broker::InboxBatch>(std::move(one));
    tell_loop_of(loop,
                 [inbox_batch](broker::Broker& broker) { broker.on_inbox_batch(*inbox_batch); });
  }
  for (const auto& removal : ready.removals) {
    tell_keeper([removal](auto& keeper) { keeper.on_ended(removal.first, removal.second); });
  }
}

void MqttNode::send_replies(StoreKind of, Actor requester, broker::Replies replies) {
  const auto shared = std::make_shared<const broker::Replies>(std::move(replies));
  if (requester / kRequestersOfEpoch != epochs_) return;
  requester %= kRequestersOfEpoch;
  if (requester == kKeeper)
    return tell_keeper([shared](auto& keeper) { keeper.on_replies(*shared); });
  tell(static_cast<std::uint16_t>(requester), [of, shared](broker::Broker& broker) {
    of == StoreKind::retain ? broker.on_retain_replies(*shared) : broker.on_inbox_replies(*shared);
  });
}

void MqttNode::request(StoreKind of, Actor requester, broker::Requests requests) {
  store(of).tell([requester = requester + epochs_ * kRequestersOfEpoch,
                  requests = std::move(requests)](stores::Service& service) {
    service.store().request(requester, requests);
  });
}

void MqttNode::tell_keeper(std::function<void(broker::RouteKeeper&)> what) {
  if (!keeper_) return;
  post(kKeeper, [this, what = std::move(what), epochs = epochs_] {
    if (epochs != epochs_) return;
    what(*keeper_);
    for (auto ready = keeper_->take_ready(); !ready.empty(); ready = keeper_->take_ready()) {
      for (const dispatch::NodeRoutes::Answer& answer : ready.answers) {
        tell(static_cast<std::uint16_t>(answer.loop), [answer](broker::Broker& broker) {
          broker.on_routes({{{answer.token, answer.outcome}}});
        });
      }
      if (!ready.dist.empty()) request(StoreKind::dist, kKeeper, std::move(ready.dist));
      for (const broker::IntentsDone& done : ready.done) ask_inboxes(kKeeper, done);
    }
  });
}

// -- other nodes

std::uint64_t MqttNode::silent_us(NodeId node) const {
  return cluster_.links.silent_us(machine(), static_cast<Machine>(node.value));
}

void MqttNode::epoch_is_silent(LivenessEpoch epoch) {
  if (trace_.loud()) {
    trace_.say(id_.value, "ends liveness epoch " + std::to_string(epoch.number.value) +
                              " of node " + std::to_string(epoch.node.value));
  }
  MqttNode& of = cluster_.node(epoch.node);
  if (of.serves_ && of.epoch_ == epoch && of.on_epoch_over) of.on_epoch_over();
}

void MqttNode::gather_ended(std::map<NodeId, EpochNumber>& newest) const {
  for (const auto& store : stores_) {
    for (const range::Range* range : store->ranges()) {
      for (const auto& [node, number] : range->applier().channels().ended()) {
        // Count only epochs in which the node has really served. A starting node ends all epoch
        // numbers below its new one, including numbers that it never used.
        for (const EpochNumber served : cluster_.node(node).served_) {
          if (served <= number) newest[node] = std::max(newest[node], served);
        }
      }
    }
  }
}

std::string MqttNode::left_of(const std::map<NodeId, EpochNumber>& ended) const {
  for (const StoreKind kind : kStoreKinds) {
    for (range::Range* range : store(kind).ranges()) {
      for (const auto& [node, number] : ended) {
        const std::string what = "node " + std::to_string(id_.value) + ": liveness epoch " +
                                 std::to_string(number.value) + " of node " +
                                 std::to_string(node.value) + " in range " +
                                 std::to_string(range->key().range.value);
        if (!range->applier().channels().has_ended({node, number})) return what + " goes on";
        if (kind == StoreKind::dist && stores::routes_of(*range).has_routes({node, number})) {
          return what + " has left routes";
        }
      }
    }
  }
  return {};
}

void MqttNode::on_peer(NodeId node, bool connected) {
  for (const auto& store : stores_) store->on_peer(node, connected);
  if (admin_)
    admin_->tell([node, connected](admin::Dispatcher& to) { to.on_peer(node, connected); });
  if (!connected) return;
  for (const auto& loop : loops_) {
    tell(loop->index, [node](broker::Broker& broker) { broker.on_connected(node); });
  }
}

}  // namespace skald::sim
