#include "actors/cluster/cluster_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/cluster/balancer_actor.h"
#include "actors/cluster/balancer_library.h"
#include "actors/rpc/gossip_codec.h"
#include "config/base/assert.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"
#include "kv/wire/cluster_codec.h"
#include "mqtt/wire/earlier_life.h"
#include "mqtt/wire/loop_codec.h"

namespace skald::actors {

namespace {

constexpr std::size_t kNodesMax = 1000;

const config::StoreOptions& options_of(const config::Options& options, StoreKind kind) {
  if (kind == StoreKind::dist) return options.dist_store;
  return kind == StoreKind::inbox ? options.inbox_store : options.retain_store;
}

/// Of the registry's entry about a store.
std::string key_of(StoreKind store) { return std::string("store.") + store_name(store); }

/// Of the entry that says whether a node holds replicas of that store: "yes" or "no".
std::string role_key_of(StoreKind store) { return std::string("holds.") + store_name(store); }

}  // namespace

ClusterActor::ClusterActor(caf::actor_config& config, NodeState& node, landscape::Introduction self,
                           caf::actor main)
    : Pinned(config),
      node_(node),
      self_(std::move(self)),
      main_(std::move(main)),
      started_us_(Clock::monotonic_us()),
      met_(node.members),
      gossip_(self_.node, node.clock.now_us(), Random(node.seed)),
      tenant_news_(node.usage),
      removals_(node.removed) {}

caf::behavior ClusterActor::make_behavior() {
  ticker_.emplace(loop().base(), timing::kClusterTickMs, [this] {
    enter();
    tick();
  });
  for (const Port port : {Port::cluster, Port::gossip}) {
    node_.network->listen(port, caf::actor_cast<caf::actor>(ctrl()));
  }
  for (std::uint16_t lane = 0; lane < kLanes; ++lane) {  // until the loops take these ports
    node_.network->listen(port_of_loop(lane), caf::actor_cast<caf::actor>(ctrl()));
  }
  tick();
  return {[this](const PeerFrames& frames) { hear(frames); },
          [this](const PeerChanged& change) {
            if (change.connected) {
              connected_.insert(change.node);
              news_ = true;
            } else {
              connected_.erase(change.node);
              tenant_news_.learn(gossip_.registry(), members_heard());
              if (removals_.has(change.node)) part_from_removed();  // before it calls again
            }
          },
          [this](const StoreAnnounced& store) { announced(store); },
          [this](LookWanted wanted) { return look(wanted); },
          [this](const OperatorCommand& wanted) { carry_out(wanted); },
          [this](const RemovalsKept& kept) { removals_kept(kept); },
          [this](HandOver) {
            tenant_news_.leave(gossip_, node_.clock.now_ms());
            talk();
            return HandedOver{};
          },
          [this](ClusterSettled) {
            settled_ = news_ = true;
            introduce();
          },
          [this](Stop) {
            close();
            return Stopped{name()};
          }};
}

void ClusterActor::close() {
  ticker_.reset();
  for (Kind& kind : kinds_) {
    for (const Balancer& one : kind.balancers) {
      send_exit(one.actor, caf::exit_reason::user_shutdown);
    }
    kind.balancers.clear();
  }
  main_ = nullptr;
  removing_.clear();
}

void ClusterActor::tick() {
  const std::uint64_t now_us = Clock::monotonic_us();
  decide();
  if (news_ || now_us - introduced_us_ >= timing::kIntroduceUs) introduce();
  if (!decided_) return;
  follow_own_removal();
  const gossip::Nodes heard = members_heard();
  gossip_.tick(heard, now_us);
  tenant_news_.tell(gossip_, node_.clock.now_ms());
  tenant_news_.learn(gossip_.registry(), heard);
  talk();
  follow_drain();
  follow_settings();
  if (!node_.all_up) {
    tell_what_is_missing();
    node_.ranges_have_voters = ranges_have_voters();
  }
  share();
  if (!node_.all_up || now_us - balanced_us_ >= timing::kBalanceUs) {
    balanced_us_ = now_us;
    balance();
  }
}

// -- who is there ---------------------------------------------------------------------------------

void ClusterActor::hear(const PeerFrames& frames) {
  if (frames.port == Port::cluster) return hear_introductions(frames);
  frames.port == Port::gossip ? hear_gossip(frames) : answer_lanes(frames);
}

void ClusterActor::answer_lanes(const PeerFrames& frames) {
  if (node_.clock.is_settled()) return;  // a life has begun, and they may be for that one
  for (const std::string& bytes : frames.frames) {
    const Result<wire::LoopFrame> frame = wire::decode_loop_frame(bytes);
    const auto* batch = frame ? std::get_if<wire::LaneBatch>(&*frame) : nullptr;
    if (batch == nullptr || batch->to.node != self_.node) continue;
    node_.network->send(frames.from, Channel::bulk, frames.port,
                        wire::encode(wire::life_is_over(*batch)));
  }
}

void ClusterActor::hear_introductions(const PeerFrames& frames) {
  for (const std::string& bytes : frames.frames) {
    Result<landscape::Introduction> says = wire::decode_introduction(bytes);
    if (!says || says->node != frames.from) {
      spdlog::warn("cluster: node {:x} cannot be understood: {}", frames.from.value,
                   says ? "it gives another node's number" : says.error().message);
      continue;
    }
    if (removals_.is_gone(frames.from)) return;
    if (peers_.size() >= kNodesMax && !peers_.contains(frames.from)) continue;
    if (decided_ && says->cluster == self_.cluster) {
      learn_removals(says->removed);
      remember(*says);
    }
    peers_[frames.from] = {std::move(*says), Clock::monotonic_us()};
  }
}

/// A node at the address of a silent one has replaced it. That one is remembered while it has
/// replicas: see has_successor().
void ClusterActor::remember(const landscape::Introduction& member) {
  const landscape::KnownNode node{member.node, member.endpoint, member.name};
  if (std::ranges::count(met_, node) > 0) return;
  std::erase_if(met_, [&](const landscape::KnownNode& other) {
    const bool is_replaced = other.endpoint == node.endpoint && !is_heard(other.node);
    return other.node == node.node || (is_replaced && !may_have_replicas(other.node));
  });
  if (met_.size() >= kNodesMax) return;
  met_.push_back(node);
  send(main_, MembersMet{met_});
}

bool ClusterActor::is_heard(NodeId node) const {
  return connected_.contains(node) && node_.network->silent_us(node) < timing::kHeardUs;
}

bool ClusterActor::is_member(const Peer& peer) const {
  return decided_ && peer.says.cluster == self_.cluster;
}

/// Until it is settled: whether to found, to join or to wait. Afterwards only for conflicts.
void ClusterActor::decide() {
  balancers::BootstrapView view;
  view.self = self_;
  view.started_us = started_us_;
  view.now_us = Clock::monotonic_us();
  for (const auto& [node, peer] : peers_) view.peers.push_back({peer.says, peer.heard_us});
  const balancers::BootstrapPlan plan = balancers::range_bootstrap(view);
  for (const std::string& conflict : plan.conflicts) log_once(conflict);
  if (decided_) return;
  using Action = balancers::BootstrapPlan::Action;
  if (plan.action == Action::kWait) {
    if (node_.waits_for.set(plan.waits_for)) spdlog::info("cluster: {}", plan.waits_for);
    return;
  }
  decided_ = true;
  const bool founds = plan.action == Action::kFound;
  if (founds && !self_.cluster) self_.cluster = ClusterId{node_.seed | 1};
  if (plan.action == Action::kJoin) self_.cluster = plan.cluster;
  self_.yields = false;
  gossip_.set(role_key_of(StoreKind::inbox),
              node_.options.inbox_store.hold_replicas ? "yes" : "no");
  make_balancers();
  follow_tuning();
  spdlog::info("cluster {:016x}: {}", self_.cluster.value,
               founds                         ? "founded by this node"
               : plan.action == Action::kJoin ? "this node joins it"
                                              : "this node belongs to it");
  send(main_, ClusterDecided{founds, self_.cluster});
}

void ClusterActor::log_once(const std::string& error) {
  if (logged_.size() >= kNodesMax || !logged_.insert(error).second) return;
  spdlog::error("cluster: {}", error);
}

/// Members, too, each time: a node that has missed it would not listen to this one's gossip.
void ClusterActor::introduce() {
  const bool is_news = std::exchange(news_, false);
  introduced_us_ = Clock::monotonic_us();
  landscape::Introduction self = self_;
  if (!settled_) self.cluster = {};  // a crash could still undo it
  self.removed = removals_.all();
  const std::string frame = wire::encode(self);
  for (const NodeId node : connected_) {
    if (is_news) {
      node_.network->send(node, Channel::control, Port::cluster, frame);
    } else {
      node_.network->send_soon(node, Port::cluster, frame);
    }
  }
}

/// This node, and those that are in its cluster or about to join it.
std::size_t ClusterActor::nodes_alive() const {
  return 1 + static_cast<std::size_t>(std::ranges::count_if(peers_, [&](const auto& entry) {
           const auto& [node, peer] = entry;
           const bool joins = !peer.says.cluster || is_member(peer);
           return joins && !removals_.has(node) && is_heard(node);
         }));
}

// -- within the cluster ---------------------------------------------------------------------------

gossip::Nodes ClusterActor::members_heard() const {
  gossip::Nodes heard;
  for (const auto& [node, peer] : peers_) {
    if (is_member(peer) && is_heard(node)) heard.insert(node);
  }
  return heard;
}

void ClusterActor::hear_gossip(const PeerFrames& frames) {
  const auto peer = peers_.find(frames.from);
  if (peer == peers_.end() || !is_member(peer->second)) return;  // it asks again
  if (removals_.is_gone(frames.from)) return;
  for (const std::string& bytes : frames.frames) {
    const Result<gossip::Message> message = decode_gossip(bytes);
    if (message) {
      gossip_.receive(frames.from, *message);
    } else {
      spdlog::warn("cluster: {} cannot be understood: {}", peer->second.says.name,
                   message.error().message);
    }
  }
  talk();
  share();
}

void ClusterActor::talk() {
  gossip::Gossip::Ready ready = gossip_.take_ready();
  for (const auto& [to, message] : ready.messages) {
    node_.network->send_soon(to, Port::gossip, encode(message));
  }
  if (!ready.news) return;
  learn_stores();
  tenant_news_.learn(gossip_.registry(), members_heard());
}

void ClusterActor::announced(const StoreAnnounced& announced) {
  gossip_.set(key_of(announced.store), wire::encode(announced.says));
  kinds_[index(announced.store)].loads = announced.loads;
  learn_store(self_.node, announced.store);
  talk();
  share();
}

void ClusterActor::learn_stores() {
  for (const NodeId node : gossip_.registry().nodes()) {
    for (const StoreKind store : kStoreKinds) learn_store(node, store);
  }
}

void ClusterActor::learn_store(NodeId node, StoreKind store) {
  const gossip::Entry* says = gossip_.registry().find(node, key_of(store));
  if (says == nullptr) return;
  Kind& kind = kinds_[index(store)];
  const landscape::StoreView* known = kind.landscape.store(store_of(node));
  if (known != nullptr && known->last.version >= says->version) return;
  Result<landscape::StoreAnnouncement> announcement = wire::decode_store(says->value);
  if (!announcement) {
    spdlog::warn("cluster: store {} of node {:x} cannot be understood: {}", store_name(store),
                 node.value, announcement.error().message);
    return;
  }
  announcement->store = store_of(node);
  announcement->node = node;
  announcement->version = says->version;
  kind.changed |= kind.landscape.announce(*announcement);
}

/// The stores are open, but their ranges need other nodes.
void ClusterActor::tell_what_is_missing() {
  if (!node_.stores_up) return;
  std::string silent;
  for (const std::string& seed : self_.seeds) {
    bool heard = seed == self_.endpoint;
    for (const auto& [node, peer] : peers_) {
      heard = heard || (peer.says.endpoint == seed && is_heard(node));
    }
    if (!heard) silent += (silent.empty() ? "" : ", ") + seed;
  }
  std::string what = "waiting for the ranges of the cluster";
  if (!silent.empty()) what += "; no answer from " + silent;
  if (const std::string stores = stores_with_gaps(); !stores.empty()) {
    what += "; no node that answers knows all ranges of " + stores +
            ": start the missing nodes, or restore a backup if they are lost for good";
  }
  if (removals_.has(self_.node)) {
    what = "an operator has removed this node from its cluster; to use it again, empty " +
           node_.options.node.data_dir;
  } else if (const std::string refusal = node_.network->refusal();
             connected_.empty() && !refusal.empty()) {
    what = refusal;
  }
  if (node_.waits_for.set(what)) spdlog::info("cluster: {}", what);
}

/// "dist, inbox": some keys have no range, though gossip has had time to tell of all.
std::string ClusterActor::stores_with_gaps() const {
  std::string names;
  if (Clock::monotonic_us() - started_us_ < timing::kDeadUs) return names;
  for (const StoreKind store : kStoreKinds) {
    if (kinds_[index(store)].landscape.routes().gaps().empty()) continue;
    names += (names.empty() ? "" : ", ") + std::string(store_name(store));
  }
  return names;
}

/// The founder has every range alone at first. A message that is acknowledged then would not
/// survive the loss of its disk. A voter that this node has never met does not count: this node may
/// be its replacement, and an operator who sees it serve may stop the next one.
bool ClusterActor::ranges_have_voters() const {
  if (!connected_.empty() && !gossip_.knows_settings()) return false;  // this node may be drained
  const std::size_t nodes = nodes_alive();
  std::set<range::StoreId> known = {store_of(self_.node)};
  for (const landscape::KnownNode& one : met_) known.insert(store_of(one.node));
  for (const StoreKind store : kStoreKinds) {
    const auto& ranges = kinds_[index(store)].landscape.routes().ranges();
    const std::uint32_t wanted = options_of(node_.options, store).voter_count;
    const bool all_have = std::ranges::all_of(ranges, [&](const auto& entry) {
      return balancers::survives_a_loss(entry.second, {wanted, 0}, nodes, known);
    });
    if (ranges.empty() || !all_have) return false;
  }
  return true;
}

/// Tells the stores of this node every change of the landscape.
void ClusterActor::share() {
  if (!node_.stores_up) return;
  for (const StoreKind store : kStoreKinds) {
    Kind& kind = kinds_[index(store)];
    if (!std::exchange(kind.changed, false)) continue;
    kind.shared = std::make_shared<const landscape::Landscape>(kind.landscape);
    send(node_.stores[index(store)], StoresSeen{kind.shared});
  }
}

// -- balancers ------------------------------------------------------------------------------------

/// Those of Skald and of the user, for one kind of store.
std::vector<balancers::Balancer> ClusterActor::balancers_for(StoreKind store) {
  std::vector<balancers::Balancer> all =
      balancers::balancers_of(options_of(node_.options, store), store == StoreKind::inbox);
  for (const std::string& path : node_.options.cluster.balancer_libraries) {
    Result<balancers::Balancer> own = open_balancer(path, store_name(store));
    if (own) {
      all.push_back(std::move(*own));
    } else {
      log_once(own.error().message + "; this node goes on without it");
    }
  }
  return all;
}

void ClusterActor::make_balancers() {
  for (const StoreKind store : kStoreKinds) {
    for (balancers::Balancer& one : balancers_for(store)) {
      Balancer made{one.name, one.is_enabled, one.failure, {}};
      made.actor = spawn_pinned<BalancerActor, caf::hidden>(loop(), node_, store, std::move(one));
      kinds_[index(store)].balancers.push_back(std::move(made));
    }
  }
}

void ClusterActor::balance() {
  auto voters = std::make_shared<std::vector<RangeVoters>>();
  for (const StoreKind store : kStoreKinds) {
    const Kind& kind = kinds_[index(store)];
    if (kind.shared == nullptr) continue;
    auto view = std::make_shared<balancers::View>();
    view->self = store_of(self_.node);
    view->stores = stores_seen(store);
    view->landscape = kind.shared;
    view->loads = kind.loads;
    view->settings = options_of(tuned_, store);
    view->names[view->self] = self_.name;
    for (const auto& [node, peer] : peers_) view->names[store_of(node)] = peer.says.name;
    count_voters(store, *view, *voters);
    if (store == StoreKind::inbox) {
      warn_if_not_spared(*view);
      place_bridges(*view);
    }
    for (const Balancer& one : kind.balancers) {
      const bool is_on = is_switched_on(store, one);
      node_.balancers.set_on(name_of(store, one), is_on);
      if (one.has_failed()) node_.balancers.answered(name_of(store, one), *one.failure);
      if (is_on) send(one.actor, BalancersLook{view});
    }
  }
  node_.voters.publish(std::move(voters));
  part_from_removed();
}

/// Every node of the cluster, and every store with a replica.
std::vector<balancers::StoreSeen> ClusterActor::stores_seen(StoreKind of) const {
  const Kind& kind = kinds_[index(of)];
  const std::uint64_t now_us = Clock::monotonic_us();
  std::map<range::StoreId, std::uint64_t> silent_us;
  for (const auto& [id, descriptor] : kind.landscape.routes().ranges()) {
    for (const range::Replica& replica : descriptor.replicas) {
      silent_us[replica.store] = now_us - started_us_;
    }
  }
  for (const NodeId node : gossip_.registry().nodes()) {
    const gossip::Members& members = gossip_.members();
    silent_us[store_of(node)] = members.is_dead(node, now_us) ? members.silent_us(node, now_us) : 0;
  }
  std::vector<balancers::StoreSeen> stores;
  for (const auto& [store, silent] : silent_us) {
    const NodeId node = node_of(store);
    const gossip::Entry* holds = gossip_.registry().find(node, role_key_of(of));
    stores.push_back({.store = store,
                      .silent_us = silent,
                      .leaves = removals_.has(node),
                      .drains = drains(node),
                      .declines = holds != nullptr && holds->value == "no",
                      .is_replaced = silent >= timing::kDeadUs && has_successor(node)});
  }
  return stores;
}

/// The leader of the first inbox range runs the bridges. Each node tells which ones it has.
void ClusterActor::place_bridges(const balancers::View& inboxes) {
  constexpr std::string_view kKey = "bridges";
  if (node_.all_up) gossip_.set(kKey, node_.bridges.names());
  const range::Descriptor* first = inboxes.landscape->find("");
  const auto is_leader = [&](NodeId node) {
    return first != nullptr && inboxes.leader_of(first->id) == store_of(node);
  };
  node_.leads_bridges = is_leader(self_.node);
  for (const auto& [node, peer] : peers_) {
    const gossip::Entry* names = is_leader(node) ? gossip_.registry().find(node, kKey) : nullptr;
    if (names != nullptr) return node_.bridges.set_runner(peer.says.name, names->value);
  }
  node_.bridges.set_runner({}, {});
}

void ClusterActor::warn_if_not_spared(const balancers::View& inboxes) {
  const config::StoreOptions& options = node_.options.inbox_store;
  if (options.hold_replicas || !node_.all_up) return;
  const auto stay = std::ranges::count(inboxes.stores, false, &balancers::StoreSeen::leaves);
  const bool is_spared =
      std::cmp_less(balancers::holders_of(inboxes.stores, {options.voter_count, 0}), stay);
  if (!std::exchange(is_spared_, is_spared) || is_spared) return;
  spdlog::warn(
      "cluster: [store.inbox] hold_replicas = false has no effect, because too few other nodes "
      "hold replicas; add a node");
}

/// Another member is heard at the address of `node`.
bool ClusterActor::has_successor(NodeId node) const {
  const auto known = std::ranges::find(met_, node, &landscape::KnownNode::node);
  return known != met_.end() && std::ranges::any_of(members_heard(), [&](NodeId other) {
           return other != node && peers_.at(other).says.endpoint == known->endpoint;
         });
}

void ClusterActor::count_voters(StoreKind store, const balancers::View& view,
                                std::vector<RangeVoters>& to) const {
  const config::StoreOptions& options = options_of(node_.options, store);
  const balancers::ReplicaCount count{options.voter_count, 0};
  std::set<range::StoreId> alive;
  std::vector<balancers::StoreSeen> heard = stores_heard(store);
  std::erase_if(heard, [](const balancers::StoreSeen& seen) { return seen.silent_us != 0; });
  for (const balancers::StoreSeen& seen : heard) alive.insert(seen.store);
  const auto wanted_with = [&count](const std::vector<balancers::StoreSeen>& stores) {
    return balancers::voters_wanted(count, balancers::holders_of(stores, count));
  };
  const std::size_t most = wanted_with(view.stores);
  // Nodes that were replaced and not removed do not make a cluster of three one of five.
  const std::size_t least = std::max<std::size_t>(3, wanted_with(heard));
  for (const auto& [id, range] : view.ranges()) {
    if (view.leader_of(id) != view.self) continue;
    const std::size_t voters = balancers::standing_of(range).voters.size();
    to.push_back({store_name(store), id, voters, balancers::voters_among(range, alive),
                  std::min(most, std::max(least, voters))});
  }
}

}  // namespace skald::actors
