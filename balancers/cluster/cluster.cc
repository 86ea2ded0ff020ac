#include "balancers/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "balancers/cluster/lag.h"
#include "balancers/cluster/margin.h"
#include "balancers/guards.h"
#include "config/base/hex.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::cluster {
namespace {

using balancers::Guard;
using balancers::StoreInfo;
using Level = Notice::Level;

constexpr std::uint64_t kDrainRateMax = 100'000;
/// A removed node sends this many clients away in a second, unless it is drained faster.
constexpr std::uint32_t kRemovalRate = 1000;

std::string title_of(const KnownNode& node) {
  return node.name + " (" + hex_id(node.node.value) + ")";
}

}  // namespace

Cluster::Cluster(Start start, const config::Options& options, const Environment& environment)
    : options_(options),
      environment_(environment),
      started_us_(environment.now_us()),
      seed_(start.seed),
      self_(std::move(start.self)),
      gossip_(self_.node, environment.wall_us(), Random(start.seed)),
      peers_(std::move(start.members), environment, ready_),
      landscapes_(self_.node, gossip_, ready_),
      controls_(options, environment, ready_),
      removals_(std::move(start.removed)),
      rebuilds_({options.node.rebuilds_per_day, start.rebuilt_ms}, states_, scrubs_, ready_) {
  self_.is_edge = options.node.role == config::NodeRole::edge;
  gossip_.set(kRoleKey, self_.is_edge ? "edge" : "core");
}

void Cluster::tick() {
  if (status_.gives_up) return;
  if (environment_.has_met_original()) {
    status_.gives_up = true;
    return wait_for(options_.node.data_dir +
                    " is an outdated clone of a node that is running; empty that directory");
  }
  clocks_.tick();
  if (const std::uint32_t level = environment_.level(); level > self_.level) {
    self_.level = level;
    has_news_ = true;
    note(Level::info, "the level is " + std::to_string(level));
  }
  const std::uint64_t now_us = environment_.now_us();
  if (std::exchange(peers_changed_, false) || !status_.cluster) {
    // If dialling a seed has reached this node itself, use that seed as our endpoint. Endpoints are
    // compared as text, and the seed may be a DNS name while `cluster.host` is an address.
    for (const std::string& seed : self_.seeds) {
      if (status_.cluster || std::ranges::count(self_.seeds, self_.endpoint) > 0) break;
      if (environment_.is_own(seed)) self_.endpoint = seed;
    }
    ready_.bootstrap = {.self = self_, .started_us = started_us_, .now_us = now_us, .peers = {}};
    for (const auto& [node, peer] : peers_.all()) ready_.bootstrap->peers.push_back(peer);
  }
  if (has_news_ || now_us - introduced_us_ >= timing::kIntroduceUs) introduce();
  if (!status_.cluster) return;
  // If this node was removed while offline, it finds out only when a peer refuses its connection.
  if (environment_.is_refused_as_removed() && SKALD_GUARD(Guard::kRefusalRemoves)) {
    learn_removals({{self_.node, self_.endpoint, self_.name}});
  }
  gossip_.tick(peers_.members_heard(), now_us);
  ready_.registry_changed = true;
  follow_settings();
  watch_disks();
  if (!serves_ && !scrubs_.own().damage.empty()) {
    const Finding rollback = environment_.disk_health().rollback;
    if (rollback.standing == Standing::ahead) {
      wait_for(options_.node.data_dir + " " + rollback.describe());
    } else if (!status_.successor) {
      wait_for(std::string("this node is ") +
               (rollback.standing == Standing::outdated ? "outdated" : "damaged") +
               ", and waits to be rebuilt: " + rebuilds_.obstacle());
    }
  } else if (is_starting()) {
    wait_for(missing());
  }
  landscapes_.share();
  record_counts();
  gossip_.set(kUnlinkedKey, gossip::encode(states_.unlinked()));
  gossip_.set(kLagsKey, lags(states_) ? "yes" : "no");
  gossip_.set(kServesKey, serves_ && !is_vacated() ? "yes" : "no");
  if (serves_ && !status_.has_its_seats) {
    const std::string lacks = lacks_for_seats();
    status_.has_its_seats = lacks.empty();
    wait_for(lacks);
    if (lacks.empty()) gossip_.set(kSeatedKey, "yes");
  }
  status_.inboxes_have_leaders = inboxes_have_leaders();
  if (states_.entry_of(self_.node, kStopsKey) == "yes") ready_.margin = margin();
  if (serves_ && now_us - balanced_us_ < timing::kBalanceUs) return;
  balanced_us_ = now_us;
  balance();
  ready_.margin = margin();
  ready_.symptoms = symptoms_.look(ready_);
  remove_replaced();
  part_from_removed();
  forget_edges();
}

void Cluster::watch_disks() {
  scrubs_.hear();
  rebuilds_.tick();
  scrubs_.tell();
  status_.successor = rebuilds_.successor();
  ready_.sheds_clients = states_.has_bad_disk(self_.node) && states_.has_refuge_from(self_.node) &&
                         SKALD_GUARD(Guard::kBadDiskSheds);
}

/// The leader of the dist range writes the first counts. In a new cluster, that is the founder.
void Cluster::record_counts() {
  const balancers::View dist = landscapes_.view(StoreKind::dist);
  if (dist.landscape == nullptr || dist.leader_at("") != dist.self) return;
  if (!controls_.knows_settings() || environment_.now_us() < record_us_) return;
  if (std::ranges::any_of(kStoreKinds, [this](StoreKind of) { return landscapes_.has_gaps(of); }))
    return;
  for (const StoreKind store : kStoreKinds) {
    if (controls_.is_on(std::string(store_name(store)) + ".replica_cnt"))
      ready_.first_settings.merge(controls_.first_counts(store, landscapes_.ranges(store)));
  }
  if (!ready_.first_settings.empty())
    record_us_ = environment_.now_us() + timing::kRequestTimeoutUs;
}

bool Cluster::is_starting() const {
  return status_.cluster && landscapes_.stores_run() && !serves_;
}

/// Applies the operators' settings. Only after that may a starting node decide to serve, because
/// they may say that it is drained.
void Cluster::follow_settings() {
  follow_removals();
  follow_drain();
  if (is_starting()) status_.ranges_have_voters = ranges_have_voters();
}

Ready Cluster::take_ready() {
  gossip::Gossip::Ready heard = gossip_.take_ready();
  ready_.gossip = std::move(heard.messages);
  ready_.registry_changed |= heard.news;
  if (heard.news) landscapes_.learn();
  landscapes_.share();
  // A starting node waits for this, so do not leave it to the next tick.
  if (is_starting() && !status_.ranges_have_voters && !environment_.is_refused_as_removed())
    follow_settings();
  status_.is_removed = removals_.has(self_.node);
  if (std::exchange(told_, status_) != status_) ready_.news.status = status_;
  return std::exchange(ready_, {});
}

void Cluster::note(Level level, std::string text) {
  ready_.notices.push_back({level, "cluster: " + std::move(text)});
}

void Cluster::wait_for(std::string what) {
  if (!what.empty() && peers_.connected().empty() && environment_.is_early())
    what = "the clock of this node precedes its certificates; it joins once the clock is right";
  if (std::exchange(waits_for_, what) == what) return;
  note(Level::info, what.empty() ? "this node is ready" : what);
  ready_.waits_for = std::move(what);
}

// -- founding and joining -------------------------------------------------------------------------

void Cluster::decide(const balancers::BootstrapPlan& plan) {
  using Action = balancers::BootstrapPlan::Action;
  for (const std::string& conflict : plan.conflicts) {
    if (conflicts_.size() < kNodesMax && conflicts_.insert(conflict).second) {
      note(Level::error, conflict);
    }
  }
  if (status_.cluster || status_.gives_up) return;
  // If damage has cost this node the id of its cluster, only a node that it knows can tell it.
  const auto confirms = [&](const KnownNode& one) {
    return peers_.all().contains(one.node) &&
           peers_.all().at(one.node).says.cluster == plan.cluster;
  };
  if (!self_.cluster && environment_.disk_health().is_damaged() &&
      (plan.action != Action::kJoin || std::ranges::none_of(peers_.members(), confirms)))
    return wait_for("this node is damaged, and waits for the nodes that it knows");
  if (plan.action == Action::kWait) return wait_for(plan.waits_for);
  status_.founds = plan.action == Action::kFound;
  if (status_.founds && !self_.cluster) self_.cluster = ClusterId{seed_ | 1};
  if (plan.action == Action::kJoin) self_.cluster = plan.cluster;
  self_.yields = false;
  status_.cluster = self_.cluster;
  peers_.set_cluster(self_.cluster);
  peers_changed_ = true;
  // Set the zone even if it is empty, to replace one announced before a restart.
  gossip_.set(kZoneKey, options_.node.zone);
  gossip_.set(kStopsKey, "no");
  gossip_.set(holds_key(StoreKind::inbox), options_.inbox_store.hold_replicas ? "yes" : "no");
  gossip_.set(kSeatedKey, "no");
  const char* const how = status_.founds                 ? "founded by this node"
                          : plan.action == Action::kJoin ? "this node joins it"
                                                         : "this node belongs to it";
  ready_.notices.push_back({Level::info, "cluster " + hex_id(self_.cluster.value) + ": " + how});
}

void Cluster::settle() {
  is_settled_ = has_news_ = true;
  introduce();
}

void Cluster::serve(bool serves) {
  serves_ = serves;
  if (serves || !SKALD_GUARD(Guard::kSeatedAnew)) return;
  status_.has_its_seats = false;
  gossip_.set(kSeatedKey, "no");
}

void Cluster::leave() { gossip_.set(kStopsKey, "yes"); }

/// Sends this node's Introduction (its name, address and cluster id) to all connected nodes. That
/// includes known members: a node that missed our earlier introductions ignores our gossip until it
/// gets one.
void Cluster::introduce() {
  introduced_us_ = environment_.now_us();
  ready_.is_urgent |= std::exchange(has_news_, false);
  ready_.introduction = self_;
  if (!is_settled_) ready_.introduction->cluster = {};
  if (SKALD_GUARD(Guard::kRemovalSpreads)) ready_.introduction->removed = removals_.all();
}

void Cluster::on_peer(NodeId node, bool connected) {
  peers_.set_connected(node, connected);
  has_news_ |= connected;
  ready_.registry_changed |= !connected;
  // Try to cut off a removed node now, before it can reconnect.
  if (!connected && removals_.has(node)) part_from_removed();
}

void Cluster::hear(const Introduction& says) {
  if (removals_.is_gone(says.node) || !fits_level(says)) return;
  peers_changed_ |= peers_.hear(says);
  if (!peers_.is_member(says.node)) return;
  learn_removals(says.removed);
  if (says.is_edge) return;
  peers_.remember(says, [this](NodeId node) { return landscapes_.may_have_replicas(node); });
}

/// Ignores gossip from a node that is not yet known as a member; that node will retry.
void Cluster::hear(NodeId from, const gossip::Message& message) {
  if (peers_.is_member(from)) gossip_.receive(from, message);
}

// -- levels ---------------------------------------------------------------------------------------

/// Returns false if this node or the peer runs a release that is too old for the cluster's data
/// format version (level). If this node's release is too old, the node exits.
bool Cluster::fits_level(const Introduction& says) {
  const auto belongs_to = [](const Introduction& node, const Introduction& member) {
    return member.cluster && !member.yields &&
           (!node.cluster || node.yields || node.cluster == member.cluster);
  };
  const auto gap = [](const Introduction& node, const Introduction& member) {
    return "the cluster has level " + std::to_string(member.level) + ", but the release of " +
           node.name + " supports only level " + std::to_string(node.supported_level) +
           ". Install the later release of Skald on that node";
  };
  if (says.level > self_.supported_level && belongs_to(self_, says) &&
      SKALD_GUARD(Guard::kOlderGivesUp)) {
    status_.gives_up = true;
    wait_for(gap(self_, says));
    return false;
  }
  if (says.supported_level >= self_.level || !belongs_to(says, self_)) return true;
  if (conflicts_.size() < kNodesMax && conflicts_.insert(gap(says, self_)).second) {
    note(Level::warning, gap(says, self_));
  }
  return false;
}

Result<LevelVerdict> Cluster::check_level(std::uint64_t wanted) const {
  std::set<NodeId> others = peers_.connected();
  for (const KnownNode& member : peers_.members()) others.insert(member.node);
  for (const StoreKind store : kStoreKinds) {
    if (landscapes_.has_gaps(store)) return Error{"this node does not know all ranges; try again"};
    for (const auto& [id, range] : landscapes_.ranges(store)) {
      for (const range::Replica& replica : range.replicas) others.insert(node_of(replica.store));
    }
  }
  others.erase(self_.node);
  std::vector<NodeLevel> levels = {{self_.name, self_.supported_level}};
  for (const NodeId node : others) {
    // Trust the peer's supported level only if it was announced on the current connection. Between
    // connections, the peer may have restarted with another release.
    const bool is_current =
        peers_.is_heard(node) && peers_.introduced_us(node) > peers_.connected_us(node);
    if (!is_current && states_.is_edge(node)) continue;
    const std::string name = peers_.find(node).name;
    levels.push_back({name.empty() ? hex_id(node.value) : name,
                      is_current ? peers_.all().at(node).says.supported_level : 0});
  }
  return judge_level(wanted, environment_.level(), levels);
}

// -- readiness ------------------------------------------------------------------------------------

/// Explains to the operator why this node cannot serve yet. Used once its stores are open, while
/// their ranges wait for other nodes.
std::string Cluster::missing() const {
  if (removals_.has(self_.node)) {
    return "an operator has removed this node from its cluster; to use it again, empty " +
           options_.node.data_dir;
  }
  if (std::string why = environment_.refusal(); peers_.connected().empty() && !why.empty()) {
    return why;
  }
  std::string silent, gaps;
  for (const std::string& seed : self_.seeds) {
    if (seed == self_.endpoint || peers_.is_heard_at(seed)) continue;
    silent += (silent.empty() ? "; no answer from " : ", ") + seed;
  }
  const bool gossip_had_time = environment_.now_us() - started_us_ >= timing::kDeadUs;
  for (const StoreKind store : kStoreKinds) {
    if (!gossip_had_time || !landscapes_.has_gaps(store)) continue;
    gaps += gaps.empty() ? "; no node that answers knows all ranges of " : ", ";
    gaps += store_name(store);
  }
  if (!gaps.empty()) {
    gaps += ": start the missing nodes, or restore a backup if they are lost for good";
  }
  return "waiting for the ranges of the cluster" + silent + gaps;
}

/// True if all ranges have enough voters for this node to start serving. A new cluster has a single
/// voter, and losing that one disk would lose acknowledged messages.
///
/// Voters that this node has never met are not counted: one of them may be the dead node that this
/// node replaces. Counting it would let this node serve too early, and the operator might then stop
/// another node.
bool Cluster::ranges_have_voters() const {
  if (!SKALD_GUARD(Guard::kVotersAwaited)) return true;
  // Wait for the operators' settings, which may say that this node is being drained.
  if (!controls_.knows_settings()) return false;
  // Counts this node and the reachable peers that are members or have no cluster yet.
  std::size_t nodes = self_.is_edge ? 0 : 1;
  for (const auto& [node, peer] : peers_.all()) {
    const bool joins = !peer.says.cluster || peers_.is_member(node);
    nodes += joins && !peer.says.is_edge && !removals_.has(node) && peers_.is_heard(node) ? 1 : 0;
  }
  std::set<range::StoreId> known = {store_of(self_.node)};
  for (const KnownNode& member : peers_.members()) known.insert(store_of(member.node));
  return std::ranges::all_of(kStoreKinds, [&](StoreKind store) {
    const balancers::Ranges& ranges = landscapes_.ranges(store);
    const balancers::ReplicaCount wanted = controls_.count(store);
    return !ranges.empty() && std::ranges::all_of(ranges, [&](const auto& range) {
      return balancers::survives_a_loss(range.second, wanted, nodes, known);
    });
  });
}

/// Returns the reason why this node is not ready yet. Returns an empty string once it is a voter in
/// all ranges that need it as one.
///
/// To find those ranges, it predicts the membership changes that their leaders will plan. The node
/// must wait if any prediction makes it a voter. There are four predictions: with suspect nodes
/// counted as alive or as dead, each with and without zones. Ignoring zones covers the case where
/// our start triggers a change, but a node in another zone becomes the new voter.
std::string Cluster::lacks_for_seats() const {
  for (const StoreKind store : kStoreKinds) {
    if (!SKALD_GUARD(Guard::kSeatsAwaited)) break;
    const balancers::View view = view_of(store);
    if (view.landscape == nullptr) continue;
    std::vector<std::vector<StoreInfo>> outcomes = {states_.as_heard(view.stores), view.stores};
    for (const std::size_t with_zones : {0U, 1U}) {
      outcomes.push_back(outcomes[with_zones]);
      for (StoreInfo& seen : outcomes.back()) {
        seen.zone.clear();
        seen.is_outside_leader_zone = false;
      }
    }
    for (std::vector<StoreInfo>& stores : outcomes) {
      for (StoreInfo& seen : stores) seen.is_suspect = false;
    }
    const balancers::ReplicaCount wanted = controls_.count(store);
    const bool is_on = controls_.is_on(std::string(store_name(store)) + ".replica_cnt");
    for (const auto& [id, range] : landscapes_.ranges(store)) {
      const balancers::Membership now = balancers::membership_of(range);
      const range::StoreId self = store_of(self_.node);
      const auto gives_seat = [&, &range = range](const std::vector<StoreInfo>& stores) {
        const auto plan =
            balancers::replica_cnt(range, stores, wanted, view.weight_of(range.id).size);
        return plan && plan->voters.contains(self) && !now.voters.contains(self);
      };
      if (now.is_changing || (is_on && std::ranges::any_of(outcomes, gives_seat))) {
        return std::string("this node serves; it is ready when it has become a voter of ") +
               store_name(store) + " ranges";
      }
    }
  }
  if (awaits_a_third() && SKALD_GUARD(Guard::kThirdAwaited)) {
    return "this node serves; it is ready when three nodes can vote. Start the silent node, or "
           "`remove` it if it is gone for good; `skald ctl nodes` on the oldest node names it";
  }
  if (!SKALD_GUARD(Guard::kCopiesAwaited)) return {};
  if (!landscapes_.has_caught_up(self_.node)) {
    return "this node serves; it is ready when its copies have caught up";
  }
  const gossip::Nodes unlinked = states_.unlinked();
  if (!self_.is_edge && !unlinked.empty() &&
      environment_.now_us() - started_us_ < timing::kAwaitLinksUs) {
    return "this node serves; it is ready when it has a direct link to " +
           title_of(peers_.find(*unlinked.begin()));
  }
  // Check quorums separately. replica_cnt() plans nothing for a range without a quorum, so the loop
  // above wrongly concludes that such a range is fine.
  if (hears_quorums()) return {};
  return "this node serves; it is ready when it reaches a quorum of each range";
}

/// True if a range still has a single voter although the cluster has three nodes. A range grows
/// from one voter to three in a single step, so this node cannot become a voter while the third
/// node is silent. If this node reported ready meanwhile, an operator might stop the only voter.
bool Cluster::awaits_a_third() const {
  const auto staying =
      std::ranges::count_if(states_.stores(StoreKind::dist), [this](const StoreInfo& seen) {
        return seen.may_vote() &&
               (seen.silent_us == 0 || landscapes_.may_have_replicas(node_of(seen.store)));
      });
  return staying >= 3 && !self_.is_edge &&
         std::ranges::any_of(kStoreKinds, [this](StoreKind store) {
           const bool grows = controls_.options(store).voter_count != 1 &&
                              controls_.is_on(std::string(store_name(store)) + ".replica_cnt");
           return grows &&
                  std::ranges::any_of(landscapes_.ranges(store), [this](const auto& range) {
                    const auto voters = balancers::membership_of(range.second).voters;
                    return voters.size() == 1 && !voters.contains(store_of(self_.node));
                  });
         });
}

bool Cluster::inboxes_have_leaders() const {
  const balancers::View view = landscapes_.view(StoreKind::inbox);
  if (view.landscape == nullptr) return false;
  const auto led = std::ranges::count_if(view.ranges(), [&](const auto& range) {
    const NodeId leader = node_of(view.leader_of(range.first));
    return leader == self_.node || peers_.is_heard(leader);
  });
  return 2 * led >= std::ssize(view.ranges());
}

bool Cluster::hears_quorums() const {
  gossip::Nodes heard = peers_.members_heard();
  heard.insert(self_.node);
  return margin_of(landscapes_, heard) >= 0;
}

std::int64_t Cluster::margin(NodeId without) const {
  return margin_of(landscapes_, states_.able(without));
}

gossip::Nodes Cluster::undrained_members() const {
  gossip::Nodes all;
  for (const KnownNode& one : peers_.members()) {
    if (!controls_.drain_rate(one.node)) all.insert(one.node);
  }
  return all;
}

Result<std::string> Cluster::may_stop(NodeId node) const {
  const std::string name = node == self_.node ? self_.name : peers_.find(node).name;
  if (name.empty()) return Error{"there is no such node in this cluster"};
  const std::int64_t left = margin(node);
  if (!hears_quorums()) {
    return Error{
        "a range has no quorum already. Start the nodes that are down; if they are lost for good, "
        "see `recover`"};
  }
  if (removals_.has(node) && landscapes_.votes(node) &&
      (node == self_.node || peers_.is_heard(node)))
    return Error{name + " is being removed, and its copies have not moved yet"};
  if (left >= 0) {
    return name + " may stop; nodes that may fail besides it: " + std::to_string(left);
  }
  return Error{"without " + name +
               ", a range would have no quorum now. Wait until the other "
               "nodes are ready, with sound disks and direct links that keep up, add one (it takes "
               "three), or "
               "`remove` those that are gone for good"};
}

// -- the balancers' views -------------------------------------------------------------------------

void Cluster::balance() {
  const bool is_slow = landscapes_.has_slow_disk(self_.node);
  if (std::exchange(has_slow_disk_, is_slow) != is_slow) {
    note(Level::warning, is_slow ? "this node's disk is far slower than those of the others: they "
                                   "lead its ranges"
                                 : "this node's disk is no longer slow");
  }
  ready_.voters.emplace();
  for (const StoreKind store : kStoreKinds) {
    auto view = std::make_shared<balancers::View>(view_of(store));
    if (view->landscape == nullptr) continue;
    count_voters(store, *view);
    if (store == StoreKind::inbox) warn_if_not_spared(*view);
    ready_.views.emplace_back(store, std::move(view));
  }
}

balancers::View Cluster::view_of(StoreKind store) const {
  balancers::View view = landscapes_.view(store);
  view.stores = states_.stores(store);
  if (view.landscape != nullptr) view.count_held();
  view.settings = controls_.options(store);
  view.are_settings_current = controls_.knows_counts(store);
  view.spreads = controls_.spreads(store);
  view.names[view.self] = self_.name;
  for (const auto& [node, peer] : peers_.all()) view.names[store_of(node)] = peer.says.name;
  return view;
}

std::map<RangeId, RangeState> Cluster::ranges() const {
  std::map<RangeId, RangeState> all;
  for (const StoreKind store : kStoreKinds) {
    const balancers::View view = view_of(store);
    if (view.landscape == nullptr) continue;
    for (const auto& [id, range] : view.ranges()) {
      all[id].weight = view.weight_of(id);
      for (const auto& [hash, nodes] : scrubs_.compare(store, range)) {
        all[id].differs = all[id].compared > 0;
        all[id].compared += nodes.size();
      }
    }
    if (!controls_.is_on(std::string(store_name(store)) + ".replica_cnt")) continue;
    for (const balancers::Command& command : balancers::replica_cnt(view)) {
      const auto& next = std::get<range::ChangeReplicas>(command.body).voters;
      const auto now = balancers::membership_of(view.ranges().at(command.range)).voters;
      RangeState& state = all[command.range];
      for (const StoreInfo& seen : view.stores) {
        if (next.contains(seen.store) == now.contains(seen.store)) continue;
        (now.contains(seen.store) ? state.outgoing : state.incoming).push_back(node_of(seen.store));
      }
    }
  }
  return all;
}

void Cluster::count_voters(StoreKind store, const balancers::View& view) {
  const balancers::ReplicaCount count = controls_.count(store);
  std::vector<StoreInfo> heard = states_.as_heard(view.stores);
  std::erase_if(heard, [](const StoreInfo& seen) { return seen.silent_us != 0; });
  std::set<range::StoreId> alive;
  for (const StoreInfo& seen : heard) alive.insert(seen.store);
  const auto wanted_with = [&count](const std::vector<StoreInfo>& stores) {
    return balancers::voters_wanted(count, balancers::holders_of(stores, count));
  };
  const std::size_t most = wanted_with(view.stores);
  // The wanted number of voters grows with the number of nodes. Dead nodes that were replaced but
  // never removed must not raise it to five. So report more than three only if there are enough
  // live nodes, or the range already has that many voters.
  const std::size_t least = std::max<std::size_t>(3, wanted_with(heard));
  for (const auto& [id, range] : view.ranges()) {
    if (view.leader_of(id) != view.self) continue;
    const std::size_t voters = balancers::membership_of(range).voters.size();
    ready_.voters->push_back({store_name(store), id, voters, balancers::voters_among(range, alive),
                              std::min(most, std::max(least, voters))});
  }
}

void Cluster::warn_if_not_spared(const balancers::View& inboxes) {
  if (self_.is_edge && !states_.is_edge(self_.node) && std::exchange(is_spared_, false)) {
    note(Level::warning,
         "[node] role = \"edge\" has no effect, because this node is a voter; `remove` it, and "
         "start it with an empty data directory");
  }
  if (inboxes.settings.hold_replicas || self_.is_edge || !serves_) return;
  const std::size_t holders =
      balancers::holders_of(inboxes.stores, controls_.count(StoreKind::inbox));
  const bool is_spared =
      std::cmp_less(holders, std::ranges::count(inboxes.stores, false, &StoreInfo::leaves));
  if (!std::exchange(is_spared_, is_spared) || is_spared) return;
  note(Level::warning,
       "[store.inbox] hold_replicas = false has no effect, because too few other nodes hold "
       "replicas; add a node");
}

std::vector<NodeInfo> Cluster::nodes() const {
  std::vector<NodeInfo> nodes;
  const auto add = [&](const KnownNode& known, bool is_connected, std::uint64_t silent_us) {
    nodes.push_back({known, is_connected, silent_us, removals_.has(known.node),
                     controls_.drain_rate(known.node).has_value(),
                     states_.entry_of(known.node, kZoneKey), states_.is_edge(known.node)});
    if (scrubs_.reports().contains(known.node))
      nodes.back().disk = scrubs_.reports().at(known.node);
    nodes.back().scrubbed_ms = scrubs_.scrubbed_ms(known.node);
  };
  const std::uint64_t now_us = environment_.now_us();
  add({self_.node, self_.endpoint, self_.name}, true, 0);
  for (const auto& [node, peer] : peers_.all()) {
    const bool is_connected = peers_.connected().contains(node);
    add(peers_.find(node), is_connected,
        is_connected ? environment_.silent_us(node) : now_us - peer.heard_us);
  }
  for (const KnownNode& member : peers_.members()) {
    // We have not heard from this member since we started, so report our uptime as its silence.
    if (!peers_.all().contains(member.node)) add(member, false, now_us - started_us_);
  }
  for (NodeInfo& one : nodes) {
    const auto is_namesake = [&one](const NodeInfo& other) {
      return &other != &one && other.known.name == one.known.name;
    };
    if (one.is_connected || std::ranges::none_of(nodes, is_namesake)) continue;
    one.known.name += "." + hex_id(one.known.node.value);
  }
  return nodes;
}

// -- drains ---------------------------------------------------------------------------------------

Result<std::string> Cluster::drain(NodeId node, std::optional<std::uint64_t> rate) {
  if (node != self_.node && !peers_.is_member(node)) {
    return Error{"there is no such node in this cluster"};
  }
  const std::string name = node == self_.node ? self_.name : peers_.find(node).name;
  if (rate.value_or(0) > kDrainRateMax) {
    return Error{"the rate is at most " + std::to_string(kDrainRateMax) + " clients a second"};
  }
  if (rate && !controls_.drain_rate(node) && !states_.has_refuge_from(node)) {
    return Error{"no other node could take the clients of " + name +
                 ": all others are silent, drained or being removed"};
  }
  controls_.set_drain(node, rate);
  if (!rate) return name + " takes clients";
  return name + " takes no new clients" +
         (*rate == 0 ? "; connected clients may stay"
                     : ", and asks " + std::to_string(*rate) + " of its clients a second to leave");
}

/// Starts or ends the drain of this node, following the operators' settings. A drain takes effect
/// only while another node can take the clients, so that clients always find a node.
void Cluster::follow_drain() {
  const bool has_refuge =
      states_.has_refuge_from(self_.node) || !SKALD_GUARD(Guard::kDrainNeedsRefuge);
  auto rate = has_refuge ? controls_.drain_rate(self_.node) : std::nullopt;
  if (has_refuge && removals_.has(self_.node)) rate = std::max(rate.value_or(0), kRemovalRate);
  if (std::exchange(status_.drain_rate, rate) == rate) return;
  balanced_us_ = 0;
  note(Level::warning,
       rate         ? "an operator is draining this node: it takes no new clients, and asks " +
                          std::to_string(*rate) + " of its clients a second to leave"
       : has_refuge ? "this node takes clients again: an operator has ended its drain"
                    : "this node takes clients again: no other node could take them");
}

// -- removals -------------------------------------------------------------------------------------

/// Records removals that come from an operator or from another node.
void Cluster::learn_removals(const std::vector<KnownNode>& nodes) {
  const std::size_t known = removals_.all().size();
  if (!removals_.learn(nodes)) return;
  for (std::size_t i = known; i < removals_.all().size(); ++i) {
    const KnownNode& node = removals_.all()[i];
    if (node.node == self_.node) {
      clients_gone_us_ = environment_.now_us() + timing::kAwaitCommitsUs +
                         environment_.clients() * 1'000'000 / kRemovalRate;
      note(Level::error,
           "an operator is removing this node: its clients and ranges move to the other nodes. "
           "To use it again, empty " +
               options_.node.data_dir);
    } else if (serves_) {
      // Log only while serving. A joining node learns of all past removals, and would report each
      // as new.
      note(Level::warning, title_of(node) + " is being removed: its ranges move to other nodes");
    }
  }
  has_news_ = true;
  ready_.news.removed = removals_.all();
}

/// A node that has lost its disk returns with the same name and address, but a new id. This
/// function runs on its peers, which still know the old id, and removes that id from the cluster.
/// It first waits until the new node has become a voter in all ranges that need it.
void Cluster::remove_replaced() {
  // The list of removed nodes has a size limit. Reserve half of it for removals by operators.
  if (removals_.all().size() >= landscape::kRemovedMax / 2) return;
  for (const KnownNode& member : peers_.members()) {
    const NodeId next = peers_.successor_of(member.node);
    if (!next || peers_.find(next).name != member.name || removals_.has(member.node)) continue;
    const bool is_seated =
        gossip_.registry().find(next, kSeatedKey) != nullptr && !states_.starts(next);
    // In a cluster of two, waiting for the new node would deadlock. The new node mistakes its old
    // id for a silent third node, and does not become ready until that id is removed.
    const bool is_awaited =
        peers_.members_heard().size() == 1 &&
        std::ranges::all_of(landscapes_.ranges(StoreKind::dist), [](const auto& range) {
          return balancers::membership_of(range.second).voters.size() == 1;
        });
    // Gossip also reports a node as dead when it has only just joined. So check in addition that
    // the node has been silent for a long time.
    const std::uint64_t now_us = environment_.now_us();
    const bool is_dead =
        gossip_.members().is_dead(member.node, now_us) &&
        now_us - std::max(started_us_, peers_.introduced_us(member.node)) >= timing::kDeadUs;
    if ((is_seated || is_awaited) && is_dead && margin() >= 0 &&
        SKALD_GUARD(Guard::kReplacedRemoved)) {
      learn_removals({member});
    }
  }
}

/// True if this node is removed, and needs its leases no more. Without them its liveness epoch
/// ends as in a crash, which publishes wills. Its own clients never leave, hence the deadline.
bool Cluster::is_vacated() const {
  return removals_.has(self_.node) &&
         (environment_.clients() == 0 || environment_.now_us() >= clients_gone_us_) &&
         !balancers::has_replicas(store_of(self_.node), landscapes_.ranges(StoreKind::inbox));
}

/// Forgets the dead edge nodes whose replicas ReplicaCnt has dropped.
void Cluster::forget_edges() {
  gossip::Nodes edges;
  for (const NodeId node : gossip_.registry().nodes()) {
    if (states_.entry_of(node, kRoleKey) == "edge") edges.insert(node);
  }
  for (const auto& [node, peer] : peers_.all()) {
    if (peer.says.is_edge) edges.insert(node);
  }
  for (const NodeId node : edges) {
    if (peers_.connected().contains(node) || landscapes_.may_have_replicas(node) ||
        !gossip_.members().is_dead(node, environment_.now_us()))
      continue;
    note(Level::info, "the edge node " + title_of(peers_.find(node)) + " is gone");
    ready_.lapsed.push_back(node);
    peers_.forget(node);
    gossip_.forget(node);
    landscapes_.forget(node);
  }
}

void Cluster::part_from_removed() {
  const bool is_done = environment_.is_refused_as_removed() || landscapes_.is_empty_here() ||
                       !SKALD_GUARD(Guard::kLeavesWhenEmpty);
  if (serves_ && removals_.has(self_.node) && is_done && !std::exchange(status_.must_leave, true)) {
    note(Level::error, "this node is removed; its ranges have moved to the other nodes");
  }
  const auto has_replicas = [this](NodeId node) {
    return landscapes_.may_have_replicas(node) && SKALD_GUARD(Guard::kPartsWhenEmpty);
  };
  for (const KnownNode& gone :
       removals_.take_gone(environment_.now_us(), has_replicas, peers_.connected())) {
    if (gone.node == self_.node) continue;
    ready_.gone.push_back(gone);
    if (peers_.forget(gone.node)) {
      note(Level::warning, title_of(gone) + " is removed: this node no longer talks to it");
    }
    gossip_.forget(gone.node);
    landscapes_.forget(gone.node);
  }
}

}  // namespace skald::cluster
