#include "tests/sim/mqtt_node.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "kv/timing.h"
#include "mqtt/auth/directory.h"
#include "mqtt/dist/codec.h"
#include "mqtt/inbox/machine.h"
#include "mqtt/retain/codec.h"
#include "tests/sim/mqtt_node_parts.h"
#include "tests/sim/mqtt_socket.h"

namespace skald::sim {
namespace {

/// Some day in 2023: stamps are never near 0.
constexpr std::uint64_t kWallStartUs = 1'700'000'000ULL * kSecond;

auth::DirectoryRef nobody() {
  auto made = auth::Directory::make({});
  SKALD_ASSERT(made.ok());
  return *made;
}

MqttStore::Place place_of(NodeId id, const MqttNodeOptions& options) {
  return {.node = id,
          .loops = options.loops,
          .nodes = options.nodes,
          .voters = options.voters,
          .inbox_ranges = options.nodes == 1 ? 4U : 2U};
}

}  // namespace

MqttCluster::MqttCluster(const MqttNodeOptions& options, const NetworkOptions& network,
                         Scheduler& scheduler, Trace& trace, Random random)
    : links(scheduler, random.fork(), network) {
  for (std::uint64_t id = 1; id <= options.nodes; ++id) {
    nodes.push_back(
        std::make_unique<MqttNode>(NodeId{id}, options, *this, scheduler, trace, random.fork()));
  }
}

MqttNode::MqttNode(NodeId id, const MqttNodeOptions& options, MqttCluster& cluster,
                   Scheduler& scheduler, Trace& trace, Random random)
    : id_(id),
      options_(options),
      cluster_(cluster),
      scheduler_(scheduler),
      trace_(trace),
      random_(random),
      disk_(scheduler, random_.fork(), options.disk),
      wall_base_(kWallStartUs + mix_seed(options.clock_skew + id.value) % (options.clock_skew + 1)),
      dist_(StoreKind::dist, place_of(id, options), scheduler, disk_, *this, random_.fork()),
      inbox_(StoreKind::inbox, place_of(id, options), scheduler, disk_, *this, random_.fork()),
      retain_(StoreKind::retain, place_of(id, options), scheduler, disk_, *this, random_.fork()) {}

MqttNode::~MqttNode() = default;

// -- the process

void MqttNode::start() {
  SKALD_ASSERT(!up_);
  ++process_;
  up_ = true;
  trace_.fold(1, id_.value, process_);
  if (trace_.loud()) trace_.say(id_.value, "starts");
  life_ = {id_, LifeNumber{0}};
  totals_ = std::make_unique<Totals>();
  receivers_ = std::make_unique<dispatch::NodeReceivers>();
  receivers_->seed(random_.next());
  if (!alone()) cluster_.links.start(machine(), *this);
  visitors_ = std::make_unique<inbox::Visitors>();
  for (MqttStore* store : stores()) store->start(random_.next());
  tick_stores();
}

void MqttNode::crash() {
  if (!up_) return;
  trace_.fold(2, id_.value, process_);
  if (trace_.loud()) trace_.say(id_.value, "crashes");
  ++process_;
  up_ = serves_ = begins_ = false;
  paused_until_ = 0;
  deferred_.clear();
  if (!alone()) cluster_.links.stop(machine());
  disk_.crash();
  for (MqttStore* store : stores()) store->crash();
  for (auto& [id, socket] : sockets_) socket->process_died(random_);
  mailboxes_.clear();
  replies_.clear();
  sockets_.clear();  // their sessions use the workspaces of the loops
  loops_.clear();
  keeper_.reset();
  receivers_.reset();
  visitors_.reset();
  stuck_ = {};
  retained_.reset();
}

bool MqttNode::split_inbox(std::uint64_t hint, RangeId child) {
  const std::string key(1, static_cast<char>(hint >> 56));
  return up_ && paused_until_ == 0 && inbox_.split(key, child);
}

std::size_t MqttNode::inbox_splits() const {
  return inbox_.ranges().size() - inbox_.initial_ranges();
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
  scheduler_.after(delay, [this, process = process_, letter = std::move(letter)] {
    if (process == process_) awake(letter);
  });
}

void MqttNode::post(Actor to, Letter letter) {
  std::deque<Letter>& mailbox = mailboxes_[to];
  mailbox.push_back(std::move(letter));
  if (mailbox.size() == 1)
    after(random_.below(options_.message_delay + 1), [this, to] { work(to); });
}

void MqttNode::work(Actor actor) {
  // Nearly always a few at once, as a thread does that finds its mailbox full.
  for (std::uint64_t n = 1 + random_.below(8); n > 0 && !mailboxes_[actor].empty(); --n) {
    const Letter letter = std::move(mailboxes_[actor].front());
    letter();
    mailboxes_[actor].pop_front();
  }
  if (mailboxes_[actor].empty()) return;
  after(random_.below(options_.message_delay + 1), [this, actor] { work(actor); });
}

void MqttNode::tick_stores() {
  after(50 * kMillisecond, [this] { tick_stores(); });
  for (MqttStore* store : stores()) {
    post(actor_of(*store), [this, store] {
      store->tick();
      if (random_.one_in(options_.flush_one_in)) store->flush();
    });
  }
  if (!alone()) {
    cluster_.links.tick(machine());
    watch_life();
  }
  if (!begins_) maybe_begin_life();
  if (!keeper_) return;
  post(kKeeper, [this] {
    keeper_->tick(scheduler_.now());
    carry_out_keeper();
  });
}

/// See Node::must_begin_anew.
void MqttNode::watch_life() {
  const std::uint64_t until = dist_.lives().until_us();
  const bool over =
      dist_.lives().ended() || (until != 0 && scheduler_.now() > until + timing::kKeepClientsUs);
  if (!serves_ || !over) return;
  after(0, [this] {
    if (on_begin_anew) on_begin_anew();
  });
}

/// Ends the earlier life of this node everywhere before the new one serves.
void MqttNode::maybe_begin_life() {
  LifeNumber ended;
  std::uint64_t stamp_us = 0;
  for (MqttStore* store : stores()) {
    if (!store->is_ready()) return;
    ended = std::max(ended, store->ended_life(id_));
    stamp_us = std::max(stamp_us, store->stamp_us());
  }
  begins_ = true;
  inbox_.for_each_name([this](std::string_view prefix) { visitors_->recorded(prefix); });
  wall_base_ = std::max(wall_base_, stamp_us - std::min(stamp_us, scheduler_.now()));
  life_.number = LifeNumber{std::max(wall_us() / 1000, ended.value + 2)};
  const Life before{id_, LifeNumber{life_.number.value - 1}};
  lives_to_end_ = 3;
  for (MqttStore* store : stores()) {
    post(actor_of(*store), [this, store, before] {
      store->end_life(before, [this] {
        if (--lives_to_end_ == 0) after(0, [this] { serve(); });
      });
    });
  }
}

void MqttNode::serve() {
  const std::uint64_t seed = random_.next();
  keeper_ = std::make_unique<broker::RouteKeeper>(life_, dist_.ranges());
  for (std::uint16_t index = 0; index < options_.loops; ++index) {
    loops_.push_back(std::make_unique<Loop>(*this));
    Loop& loop = *loops_.back();
    loop.index = index;
    const broker::Node node{
        .options = options_.config,
        .life = life_,
        .seed = seed,
        .loops = options_.loops,
        .users = nobody(),
        .inbox_ranges = inbox_.ranges(),
        .retain_ranges = retain_.ranges(),
        .receivers = *receivers_,
        .usage = *totals_,
        .shared = *this,
        .journal = loop.journal,
        .visitors = alone() && options_.has_visitors ? visitors_.get() : nullptr};
    loop.broker = std::make_unique<broker::Broker>(node, index, wall_us() / 1000);
  }
  serves_ = true;
  if (trace_.loud()) trace_.say(id_.value, "serves");
  on_round(inbox_);
  tick_loops();
}

// -- what is published to all

std::string_view MqttNode::intern(std::string_view tenant) {
  const auto found = names_.find(tenant);
  if (found != names_.end()) return *found->second;
  return *names_.emplace(tenant, std::make_unique<std::string>(tenant)).first->second;
}

std::shared_ptr<const retain::RetainSnapshot> MqttNode::newer_retained(std::uint64_t& version) {
  if (retained_version_ == version) return nullptr;
  version = retained_version_;
  return retained_;
}

void MqttNode::on_applied(MqttStore& store, range::Range& range) {
  if (store.kind() == StoreKind::dist) {
    dispatch::take_routes(static_cast<dist::Machine&>(range.machine()).machine().table(),
                          *receivers_);
  } else if (store.kind() == StoreKind::retain) {
    retained_ = std::make_shared<const retain::RetainSnapshot>(
        static_cast<retain::Machine&>(range.machine()).machine().snapshot());
    ++retained_version_;
  } else {
    auto& machine = static_cast<inbox::Machine&>(range.machine()).machine();
    for (const std::string& prefix : machine.take_forgotten()) visitors_->forgotten(prefix);
  }
}

// -- from the stores

void MqttNode::on_reply(MqttStore& store, MqttStore::Asker asker, std::uint64_t id,
                        const range::Reply& reply) {
  replies_[{store.kind(), asker}].emplace_back(id, reply);
}

void MqttNode::on_round(MqttStore& store) {
  for (auto& [node, parcel] : std::exchange(store.out().elsewhere, {})) {
    const bool left =
        send(store, node, false, wire::Other{inbox::encode_peer_message(std::move(parcel))});
    if (!left) store.lost_parcels(node);
  }
  if (!serves_) return;  // what it has for others waits until then
  if (store.kind() == StoreKind::inbox) carry_out_sessions();
  for (std::uint16_t loop = 0; loop < store.out().parcels.size(); ++loop) {
    if (store.out().parcels[loop].empty()) continue;
    auto parcel =
        std::make_shared<const broker::LoopParcel>(std::exchange(store.out().parcels[loop], {}));
    tell(loop, [parcel](broker::Broker& broker) { broker.on_parcel(*parcel); });
  }
  for (auto& [range, remove] : std::exchange(store.out().removals, {})) {
    post(kKeeper, [this, range = range, remove = std::move(remove)] {
      keeper_->on_ended(range, remove);
      carry_out_keeper();
    });
  }
  send_replies(store.kind());
}

/// After the parcels: a publish whose inserts are answered is with the sessions that are connected.
void MqttNode::send_replies(StoreKind of) {
  for (auto at = replies_.begin(); at != replies_.end();) {
    const auto [kind, asker] = at->first;
    if (kind != of) {
      ++at;
      continue;
    }
    auto replies = std::make_shared<const broker::Replies>(std::move(at->second));
    at = replies_.erase(at);
    if (asker == kKeeper) {
      post(kKeeper, [this, replies] {
        keeper_->on_replies(*replies);
        carry_out_keeper();
      });
    } else if (kind == StoreKind::retain) {
      tell(static_cast<std::uint16_t>(asker),
           [replies](broker::Broker& broker) { broker.on_retain_replies(*replies); });
    } else {
      tell(static_cast<std::uint16_t>(asker),
           [replies](broker::Broker& broker) { broker.on_inbox_replies(*replies); });
    }
  }
}

void MqttNode::carry_out_keeper() {
  for (;;) {
    broker::RouteKeeper::Ready ready = keeper_->take_ready();
    if (ready.empty()) return;
    for (const dispatch::NodeRoutes::Answer& answer : ready.answers) {
      tell(static_cast<std::uint16_t>(answer.loop), [answer](broker::Broker& broker) {
        broker.on_routes({{{answer.token, answer.outcome}}});
      });
    }
    if (!ready.dist.empty()) {
      post(actor_of(dist_),
           [this, requests = std::move(ready.dist)] { dist_.request(kKeeper, requests); });
    }
    for (const broker::IntentsDone& done : ready.done) {
      post(actor_of(inbox_), [this, done] {
        inbox_.sessions().intents_done(done);
        carry_out_sessions();
      });
    }
  }
}

/// Sends messages of the inbox store to sessions of this node, and to other nodes.
void MqttNode::carry_out_sessions() {
  broker::InboxPeers::Ready ready = inbox_.take_sessions();
  if (ready.empty()) return;
  for (broker::SessionStateFound& found : ready.states) {
    const std::uint64_t session = found.session;
    tell_loop_of(session,
                 [found = std::move(found)](broker::Broker& broker) { broker.on_state(found); });
  }
  for (broker::MessagesFetched& one : ready.fetched) {
    auto fetched = std::make_shared<const broker::MessagesFetched>(std::move(one));
    tell_loop_of(fetched->session,
                 [fetched](broker::Broker& broker) { broker.on_fetched(*fetched); });
  }
  for (const broker::Evicted& gone : ready.gone) {
    tell_loop_of(gone.owner.session, [gone](broker::Broker& broker) { broker.on_gone(gone); });
  }
}

// -- other nodes

std::uint64_t MqttNode::silent_us(NodeId node) const {
  const Micros silent = cluster_.links.silent_us(machine(), static_cast<Machine>(node.value));
  return broker::certain_silence_us(silent, scheduler_.now(), act_until());
}

bool MqttNode::send(MqttStore& store, NodeId to, bool control, const wire::StoreFrame& frame) {
  if (alone() || to == id_) return false;
  return cluster_.links.send(machine(), static_cast<Machine>(to.value), control, 200,
                             [&node = cluster_.node(to), from = id_, kind = store.kind(), frame] {
                               node.post(actor_of(kind), [&node, from, kind, frame] {
                                 node.store(kind).hear(from, frame);
                               });
                             });
}

void MqttNode::announce(MqttStore& store, const landscape::StoreAnnouncement& says) {
  for (const auto& other : cluster_.nodes) {
    if (other->id_ == id_) continue;
    cluster_.links.send(
        machine(), other->machine(), true, 200, [&node = *other, kind = store.kind(), says] {
          node.post(actor_of(kind), [&node, kind, says] { node.store(kind).learn(says); });
        });
  }
}

void MqttNode::life_is_silent(Life life) {
  if (trace_.loud()) {
    trace_.say(id_.value, "ends life " + std::to_string(life.number.value) + " of node " +
                              std::to_string(life.node.value));
  }
  cluster_.node(life.node).told_over(life);
}

void MqttNode::life_is_over(Life life) {
  for (MqttStore* store : stores()) {
    post(actor_of(*store), [store, life] { store->end_life(life, nullptr); });
  }
}

void MqttNode::gather_ended(std::map<NodeId, LifeNumber>& newest) const {
  for (const MqttStore* store : {&dist_, &inbox_, &retain_}) store->gather_ended(newest);
}

std::string MqttNode::left_of(const std::map<NodeId, LifeNumber>& ended) const {
  for (const MqttStore* store : {&dist_, &inbox_, &retain_}) {
    std::string left = store->left_of(ended);
    if (!left.empty()) return "node " + std::to_string(id_.value) + ": " + left;
  }
  return {};
}

void MqttNode::on_peer(Machine peer, bool connected) {
  const NodeId node{peer};
  if (trace_.loud()) {
    trace_.say(id_.value, std::string(connected ? "is connected to" : "has lost") + " node " +
                              std::to_string(peer));
  }
  for (MqttStore* store : stores()) {
    post(actor_of(*store), [store, node, connected] { store->on_peer(node, connected); });
  }
  if (!connected) return;
  for (const auto& loop : loops_) {
    tell(loop->index, [node](broker::Broker& broker) { broker.on_connected(node); });
  }
}

}  // namespace skald::sim
