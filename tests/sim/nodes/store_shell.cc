#include "tests/sim/nodes/store_shell.h"

#include <string>

#include "balancers/balancer.h"
#include "config/base/assert.h"
#include "kv/host/store_id.h"
#include "kv/range/read_stores.h"
#include "kv/wire/store_codec.h"
#include "tests/sim/nodes/node_control.h"

namespace skald::sim {
namespace {

const Error kRotten{"a file has rotted", true};

}  // namespace

MqttNode::StoreShell::StoreShell(MqttNode& node, StoreKind kind) : node_(node), kind_(kind) {
  use_engine(store::MemoryEngine());
}

void MqttNode::StoreShell::use_engine(store::MemoryEngine engine) {
  auto own = std::make_unique<store::MemoryEngine>(std::move(engine));
  engine_ = own.get();
  data_ = std::move(*store::DataStore::open(std::move(own)));
}

void MqttNode::StoreShell::start() {
  stores::Options options{.kind = kind_,
                          .node = node_.id_,
                          .loops = node_.options_.loops,
                          .hash_seed = node_.hash_seed_,
                          .sweep = 3};
  if (node_.hash_seed_ % 2 == 0) options.retained_on_disk_bytes = 1;
  options.store.name = store_name(kind_);
  options.store.host.range.keep_entries = 20;  // a short log, to exercise snapshots
  options.store.host.range.hold_entries = 40;  // a small cache, to exercise reads from disk
  options.store.host.range.raft.inflight_bytes_max = node_.options_.raft_inflight_bytes;
  options.store.host.range.level = node_.supported_level;
  options.store.alone = node_.alone();
  options.store.apply_bytes = 4000;
  options.store.flush_bytes = node_.options_.flush_bytes;
  options.store.commit_interval_us = node_.options_.config.store.commit_interval_ms * kMillisecond;
  options.store.seed = node_.random_.next();
  if (is_lost_) {
    use_engine(store::MemoryEngine());
    node_.health_.note(kRotten);
  }
  process_ = Process{};
  process_->service = stores::make_service(std::move(options), *data_, *this);
  range::HostStart found =
      *range::read_log(log_, store().options().host.number,
                       is_lost_ ? *range::committed_indexes(log_) : range::applied_indexes(*data_));
  found.has_lost_data = is_lost_;
  const Status opened = store().open(std::move(found));
  if (!opened) {
    process_.reset();
    return node_.end_as_too_old(opened.error().message);
  }
  store().start();
  for (const NodeId node : node_.control_->connected()) store().on_peer(node, true);
  round();
}

std::vector<range::Descriptor> MqttNode::StoreShell::first_ranges() {
  using Role = range::Replica::Role;
  const MqttNodeOptions& options = node_.options_;
  if (options.voters == 0) {
    if (!node_.state().founds) return {};
    const range::Replica own{store_of(node_.id_), ReplicaId{1}, Role::kVoter};
    return stores::first_ranges(kind_, node_.first_inbox_ranges(), {own}, node_.random_.fork());
  }
  const std::uint32_t copies = kind_ == StoreKind::inbox ? options.voters : options.nodes;
  if (node_.id_.value > copies) return {};
  std::vector<range::Replica> replicas;
  for (std::uint32_t node = 1; node <= copies; ++node) {
    replicas.push_back({range::StoreId{node}, ReplicaId{node},
                        node <= options.voters ? Role::kVoter : Role::kLearner});
  }
  return stores::first_ranges(kind_, node_.first_inbox_ranges(), replicas,
                              Random(static_cast<std::uint64_t>(kind_)),
                              options.config.node.founding_level);
}

void MqttNode::StoreShell::crash() {
  process_.reset();
  Random& random = node_.random_;
  engine_->crash(random.one_in(2) ? 0 : random.below(engine_->unflushed() + 1));
  engine_->refuse_reopen(std::nullopt);
  const Status opens = data_->reopen();
  SKALD_ASSERT(opens || opens.error().is_damage);
  is_lost_ |= !opens;
}

std::function<void()> MqttNode::StoreShell::copy_disk(StoreShell& onto) {
  store::MemoryEngine engine = *engine_;
  if (process_) engine.crash(0);
  return [&onto, log = log_, engine, is_lost = is_lost_] {
    onto.log_ = log;
    onto.is_lost_ = is_lost;
    onto.use_engine(engine);
  };
}

void MqttNode::StoreShell::break_data(Micros duration) {
  engine_->fail_next(Error{"a script says so"});
  engine_->refuse_reopen(Error{"a script says so"});
  node_.after(duration, [this] { engine_->refuse_reopen(std::nullopt); });
}

void MqttNode::StoreShell::rot(Rot how) {
  if (how == Rot::kStore) {
    is_lost_ = true;
    engine_->fail_next(kRotten);
    engine_->refuse_reopen(kRotten);
  }
  if (how == Rot::kRecords) engine_->rot("", "\xff");
  const auto at = engine_->cursor(nullptr);
  if (how != Rot::kBlock || !at) return;
  std::vector<std::string> keys;
  for ((*at)->seek(""); (*at)->valid(); (*at)->next()) keys.emplace_back((*at)->key());
  if (keys.empty()) return;
  const std::size_t first = node_.random_.below(keys.size());
  engine_->rot(keys[first],
               keys[node_.random_.between(first, std::min(first + 30, keys.size() - 1))]);
}

std::set<RangeId> MqttNode::StoreShell::logged_ranges() {
  std::set<RangeId> all;
  const store::LogContents contents = *log_.recover();
  for (const auto& [key, log] : contents.replicas) {
    if (log.last_index > 0) all.insert(key.range);
  }
  return all;
}

std::vector<range::Range*> MqttNode::StoreShell::ranges() const {
  std::vector<range::Range*> all;
  if (!process_ || store().host() == nullptr) return all;
  for (const auto& [id, range] : store().host()->ranges()) {
    if (range->initialised()) all.push_back(range.get());
  }
  return all;
}

// -- inputs

void MqttNode::StoreShell::tell(Input input) {
  if (!process_) return;  // the store is not running
  node_.post(actor(), [this, input = std::move(input)] {
    if (const auto commit = std::exchange(process_->synced, {})) store().logged(*commit);
    input(*process_->service);
    if (node_.mailboxes_[actor()].size() == 1 || node_.random_.one_in(2)) round();
  });
}

void MqttNode::StoreShell::beat(std::uint64_t beat_ms) {
  if (process_ && beat_ms % process_->period_ms == 0) tick();
}

void MqttNode::StoreShell::tick() {
  tell([this](stores::Service&) {
    store().begin_tick();
    collect();
    store().fail(process_->flushed);
    store().tick();
  });
}

void MqttNode::StoreShell::collect() {
  for (auto& [from, frame] : std::exchange(process_->arrived, {})) {
    store().hear(from, std::move(frame));
  }
}

void MqttNode::StoreShell::on_peer(NodeId node, bool connected) {
  tell([this, node, connected](stores::Service&) {
    collect();
    store().on_peer(node, connected);
  });
}

void MqttNode::StoreShell::manage(const balancers::Command& command, Letter done) {
  tell([this, command, done](stores::Service&) {
    balancers::carry_out(command, store(), [done](range::Outcome outcome) {
      if (outcome == range::Outcome::kDone) done();
    });
  });
}

void MqttNode::StoreShell::round() {
  for (bool more = true; more;) {
    for (const auto& [id, inputs] : store().take_mail().inputs) store().replica(id)->step(inputs);
    more = store().gather();
    if (more) carry_out();
    more |= store().apply();
  }
  store().end_round();
  carry_out();
}

// -- outputs

void MqttNode::StoreShell::carry_out() {
  stores::Ready& ready = process_->service->ready();
  if (ready.serve_until_us) process_->serve_until = *ready.serve_until_us;
  for (const host::Frame& frame : ready.frames) {
    if (!send(frame)) store().not_sent(frame);
  }
  use_disks(ready);
  node_.health_.note(ready.soundness);
  for (const skald::Finding& found : ready.findings) node_.health_.note(found);
  if (ready.tick_period_ms != 0) process_->period_ms = ready.tick_period_ms;
  if (ready.tick_within_ms != 0)
    node_.after(ready.tick_within_ms * kMillisecond, [this] { tick(); });
  const Micros alarm = now_us() + ready.round_within_us;
  if (ready.round_within_us != 0 && std::exchange(process_->alarm, alarm) != alarm)
    node_.after(ready.round_within_us, [this] { tell([](stores::Service&) {}); });
  for (const Notice& notice : ready.notices) {
    if (node_.trace_.loud()) node_.trace_.say(node_.id_.value, notice.text);
    // This fatal notice is expected: a replica of the older release may receive the entry that
    // raises the format level just before its node exits.
    const bool is_too_old = notice.text.contains("needs level");
    SKALD_ASSERT(notice.level <= Notice::Level::error || is_too_old);
  }
  if (ready.announcement) {
    node_.control_->tell_cluster([kind = kind_, news = *ready.announcement](cluster::Cluster& to) {
      to.landscapes().announce(kind, news.says, news.loads);
      to.clocks().follow_stamp(news.stamp_us);
    });
  }
  if (!ready.waits_for.empty()) node_.waits_for_ = ready.waits_for;
  if (ready.started) process_->started = ready.started;
  node_.carry_out(kind_, ready);
  ready.clear();
}

/// Sends a frame to another node. A "lazy" frame may be delayed at both ends. The receiver
/// processes it only on its next tick, or when an urgent frame arrives.
bool MqttNode::StoreShell::send(const host::Frame& frame) {
  if (node_.alone() || frame.to == node_.id_) return false;
  const bool is_lazy = frame.channel == host::Frame::Channel::lazy;
  auto arrive = [&to = node_.cluster_.node(frame.to).store(kind_), from = node_.id_, is_lazy,
                 body = frame.body] {
    if (!to.process_) return;
    to.process_->arrived.emplace_back(from, body);
    if (!is_lazy) to.tell([&to](stores::Service&) { to.collect(); });
  };
  MqttLinks& links = node_.cluster_.links;
  const auto to = static_cast<Machine>(frame.to.value);
  const auto* packet = std::get_if<range::Packet>(&frame.body);
  const Micros delay = node_.cluster_.node(frame.to).chunk_delay;
  if (delay != 0 && kind_ == StoreKind::inbox && packet != nullptr &&
      std::holds_alternative<range::SnapshotChunk>(packet->bodies.front())) {
    node_.after(delay, arrive);
    return true;
  }
  if (is_lazy) return links.send_soon(node_.machine(), to, std::move(arrive));
  const bool control = frame.channel == host::Frame::Channel::control;
  return links.send(node_.machine(), to, control,
                    links.is_thin() && !control ? wire::encode(frame.body).size() : 200,
                    std::move(arrive), static_cast<std::uint16_t>(kind_));
}

void MqttNode::StoreShell::use_disks(stores::Ready& ready) {
  const auto after_sync = [this](Input input) {
    return [this, input, process = node_.process_] {
      if (process == node_.process_) tell(input);
    };
  };
  const auto in_background = [this](Input input) {
    node_.after(node_.random_.below(20 * kMillisecond), [this, input] { tell(input); });
  };
  if (ready.flush_before_log && process_->flushed) process_->flushed = data_->flush();
  if (!ready.log.empty() && process_->flushed) {
    const auto set = std::make_shared<const store::WriteSet>(std::move(ready.log));
    node_.disk_.submit({[this, set] { SKALD_ASSERT(log_.append(*set).ok()); },
                        [this, commit = ready.commit, process = node_.process_] {
                          if (process != node_.process_ || !process_) return;
                          if (store().awaits_follower_first())
                            return void(process_->synced = commit);
                          tell([this, commit](stores::Service&) { store().logged(commit); });
                        }},
                       ready.is_log_lazy ? timing::kLazyWriteMs * kMillisecond : 0);
  }
  for (const range::LogFetch& fetch : ready.fetches) {
    auto entries = std::make_shared<Result<std::vector<raft::Entry>>>(kRotten);
    node_.disk_.submit({[this, entries, fetch] {
                          if (!node_.directory_.lacks_log)
                            *entries = range::read_entries(log_, fetch);
                        },
                        after_sync([this, entries, fetch](stores::Service&) {
                          store().fetched(fetch.key, *entries);
                        })});
  }
  if (ready.flush) in_background([this](stores::Service&) { store().flushed(data_->flush()); });
  if (ready.tidy) {
    in_background([this, piece = *ready.tidy](stores::Service&) {
      const auto worth = host::tidy(*data_, piece);
      worth ? store().tidied({}, *worth) : store().tidied(worth.error(), {});
    });
  }
  if (ready.rewrite_log) in_background([this](stores::Service&) { store().log_rewritten(true); });
  if (!ready.reopen) return;
  process_->flushed = {};
  if (!store().reopen()) return;
  node_.disk_.submit({[] {}, after_sync([this](stores::Service&) {
                        store().reopened(range::read_log(log_, store().options().host.number));
                      })});
}

}  // namespace skald::sim
