#include "balancers/cluster/cluster_symptoms.h"

#include <algorithm>
#include <set>

#include "balancers/replica_cnt.h"
#include "config/base/hex.h"
#include "config/base/units.h"
#include "config/problems/kinds.h"
#include "kv/host/store_id.h"

namespace skald::cluster {
namespace {

using problem::Kind;

/// For this long, a node that has stopped in an orderly way is no error.
constexpr std::uint64_t kMaintenanceUs = 600'000'000;
constexpr std::size_t kManyLeaders = 6;
constexpr std::uint64_t kLeadersSpanUs = 120'000'000;
/// A move is overdue after this time, plus a microsecond for each byte.
constexpr std::uint64_t kMoveUs = 30'000'000;

}  // namespace

std::vector<problem::Symptom> ClusterSymptoms::look(const Ready& ready) {
  add_nodes();
  clocks_.add_symptoms(own_name_, symptoms_);
  add_links();
  add_damage();
  add_redundancy(ready);
  std::map<NodeId, Moves> moves;
  for (const auto& [store, view] : ready.views) {
    add_leaders(store, *view);
    add_zones(store, *view);
    find_moves(store, *view, moves);
  }
  add_moves(std::move(moves));
  for (const auto& [name, why] : states_.controls.interrupted())
    symptoms_.add(Kind::balancer_off, {}, name, why);
  return symptoms_.take();
}

/// A replacement often has its predecessor's name, so that one gets its id, too.
std::string ClusterSymptoms::name_of(NodeId node) const {
  if (node == states_.self) return own_name_;
  const std::string name = states_.peers.find(node).name;
  if (name.empty()) return hex_id(node.value);
  return states_.peers.successor_of(node) ? name + "." + hex_id(node.value) : name;
}

bool ClusterSymptoms::is_dead(NodeId node) const {
  return states_.gossip.members().is_dead(node, states_.environment.now_us());
}

void ClusterSymptoms::add_nodes() {
  const std::uint64_t now_us = states_.environment.now_us();
  std::set<NodeId> nodes;
  for (const KnownNode& member : states_.peers.members()) nodes.insert(member.node);
  for (const auto& [node, peer] : states_.peers.all()) {
    if (peer.says.is_edge && states_.peers.is_member(node) &&
        states_.entry_of(node, kStopsKey) != "yes")
      nodes.insert(node);
  }
  for (const NodeId node : nodes) {
    if (!is_dead(node) || states_.removals.has(node)) continue;
    const std::uint64_t silent_us =
        std::min(states_.gossip.members().silent_us(node, now_us), now_us - states_.started_us);
    const bool has_stopped =
        states_.entry_of(node, kStopsKey) == "yes" && silent_us < kMaintenanceUs;
    symptoms_.add(has_stopped ? Kind::node_stopped : Kind::node_silent, {}, name_of(node),
                  "no answer from " + states_.peers.find(node).endpoint);
  }
  if (const std::string both = states_.environment.take_clones(); !both.empty())
    symptoms_.add(Kind::clone_refused, {}, own_name_, both);
  if (states_.landscapes.has_slow_disk(states_.self) &&
      !states_.landscapes.cannot_write(states_.self))
    symptoms_.add(Kind::disk_slow, {}, own_name_,
                  "it is far slower than the disks of the other nodes");
}

void ClusterSymptoms::add_damage() {
  if (!rebuilds_.obstacle().empty())
    symptoms_.add(Kind::rebuild_waits, {}, own_name_, rebuilds_.obstacle());
  for (const StoreKind store : kStoreKinds) {
    for (const auto& [id, range] : states_.landscapes.ranges(store)) {
      const auto by_hash = scrubs_.compare(store, range);
      if (by_hash.size() < 2) continue;
      std::string detail;
      for (const auto& [hash, nodes] : by_hash) {
        detail += detail.empty() ? "one state is on " : "; another on ";
        for (const NodeId node : nodes)
          detail += (node == nodes.front() ? "" : ", ") + name_of(node);
      }
      symptoms_.add(Kind::replicas_differ, {},
                    std::string(store_name(store)) + " " + hex_id(id.value), detail);
    }
  }
}

void ClusterSymptoms::add_links() {
  const auto add = [this](Kind kind, NodeId node, const std::string& detail) {
    const std::string other = name_of(node);
    symptoms_.add(kind, {}, std::min(own_name_, other) + " and " + std::max(own_name_, other),
                  detail);
  };
  for (const NodeId node : states_.unlinked()) {
    add(Kind::link_broken, node,
        own_name_ + " has no direct connection to " + states_.peers.find(node).endpoint);
  }
  const auto in_ms = [this](std::uint64_t us) {
    return std::to_string(us * states_.controls.time_scale() / 1000) + " ms";
  };
  for (const NodeId node : states_.peers.connected()) {
    const LinkState link = states_.environment.link(node);
    if (link.delay_us >= timing::kCrowdedUs) {
      add(Kind::link_crowded, node, "messages take up to " + in_ms(link.delay_us));
    } else if (link.round_trip_us >= timing::kFarUs) {
      add(Kind::node_far, node, "a round trip takes " + in_ms(link.round_trip_us));
    }
  }
}

void ClusterSymptoms::add_redundancy(const Ready& ready) {
  if (*ready.margin == 0 && !states_.peers.members().empty() &&
      states_.landscapes.votes(states_.self)) {
    symptoms_.add(Kind::redundancy_low, {}, "cluster", "no further node may fail or restart");
  } else if (std::ranges::any_of(*ready.voters,
                                 [](const auto& one) { return one.alive < one.wanted; })) {
    symptoms_.add(Kind::redundancy_low, {}, "cluster",
                  "ranges have fewer live voters than they should");
  }
}

void ClusterSymptoms::add_leaders(StoreKind store, const balancers::View& view) {
  const std::uint64_t now_us = states_.environment.now_us();
  std::size_t leaderless = 0;
  std::set<std::string> silent;
  for (const auto& [id, range] : view.ranges()) {
    if (const NodeId leader = node_of(view.leader_of(id)); !leader || is_dead(leader)) {
      ++leaderless;
      for (const range::StoreId voter : balancers::membership_of(range).voters) {
        if (is_dead(node_of(voter))) silent.insert(name_of(node_of(voter)));
      }
    }
    const landscape::RangeView* const seen = view.landscape->view(id);
    if (seen == nullptr) continue;
    auto& [term, changed_us] = leaders_.try_emplace(id, Leaders{seen->term, {}}).first->second;
    if (std::exchange(term, seen->term) != seen->term) changed_us.push_back(now_us);
    if (changed_us.size() > kManyLeaders) changed_us.pop_front();
    if (changed_us.size() < kManyLeaders || now_us > changed_us.front() + kLeadersSpanUs) continue;
    symptoms_.add(Kind::leader_changes, {}, store_name(store),
                  "the range " + hex_id(id.value) + " has changed its leader " +
                      std::to_string(kManyLeaders) + " times in " +
                      duration_text((changed_us.back() - changed_us.front()) / 1'000'000));
  }
  if (leaderless == 0) return;
  std::string detail = "ranges without a leader: " + std::to_string(leaderless) + " of " +
                       std::to_string(view.ranges().size());
  for (const std::string& name : silent)
    detail += (name == *silent.begin() ? "; silent voters: " : ", ") + name;
  symptoms_.add(Kind::no_leader, {}, store_name(store), detail);
}

/// Only a majority that the ReplicaCnt balancer cannot improve counts.
void ClusterSymptoms::add_zones(StoreKind store, const balancers::View& view) {
  const auto may_lead = [](const auto& seen) {
    return seen.may_vote() && !seen.is_outside_leader_zone;
  };
  const auto is_silent = [](const auto& seen) { return seen.silent_us != 0; };
  const std::string& leader_zone = states_.controls.leader_zone();
  if (!leader_zone.empty() && store == StoreKind::dist &&
      std::ranges::none_of(view.stores, may_lead) && std::ranges::none_of(view.stores, is_silent))
    symptoms_.add(Kind::zone_unknown, {}, leader_zone, "it is the leader_zone of " + own_name_);
  balancers::ReplicaCount count = states_.controls.count(store);
  count.learners = view.learner_count();
  for (const auto& [id, range] : view.ranges()) {
    const std::string zone = balancers::zone_with_majority(range, view.stores);
    if (zone.empty() || balancers::replica_cnt(range, view.stores, count, view.weight_of(id).size))
      continue;
    symptoms_.add(Kind::zone_majority, {}, zone,
                  std::string("it has most voters of ") + store_name(store) + " ranges");
  }
}

void ClusterSymptoms::find_moves(StoreKind store, const balancers::View& view,
                                 std::map<NodeId, Moves>& moves) const {
  std::map<RangeId, std::set<range::StoreId>> planned;
  if (states_.controls.is_on(std::string(store_name(store)) + ".replica_cnt")) {
    for (const balancers::Command& command : balancers::replica_cnt(view))
      planned[command.range] = std::get<range::ChangeReplicas>(command.body).voters;
  }
  if (planned.empty() && std::ranges::none_of(view.stores, &balancers::StoreInfo::leaves)) return;
  for (const auto& [id, range] : view.ranges()) {
    const std::set<range::StoreId> voters = balancers::membership_of(range).voters;
    const auto plan = planned.find(id);
    for (const balancers::StoreInfo& seen : view.stores) {
      const bool arrives = plan != planned.end() && plan->second.contains(seen.store) &&
                           !voters.contains(seen.store);
      const bool stays = plan == planned.end() && seen.leaves && voters.contains(seen.store);
      if (!arrives && !stays) continue;
      const landscape::Size size = view.weight_of(id).size;
      Moves& its = moves[node_of(seen.store)];
      ++its.ranges;
      its.bytes += size.disk;
      if (stays) its.obstacle = "it is being removed, but no other node takes them";
      if (arrives && !seen.fits(size, range.on(seen.store) != nullptr))
        its.obstacle = seen.cannot_write ? "its disk refuses writes" : "it has no room for them";
    }
  }
}

void ClusterSymptoms::add_moves(std::map<NodeId, Moves> moves) {
  const std::uint64_t now_us = states_.environment.now_us();
  for (auto& [node, its] : moves) {
    const auto before = moves_.find(node);
    const bool stands = before != moves_.end() && before->second.ranges == its.ranges;
    its.since_us = stands ? before->second.since_us : now_us;
    if (its.obstacle == nullptr && now_us < its.since_us + kMoveUs + its.bytes) continue;
    symptoms_.add(
        Kind::move_waits, {}, name_of(node),
        "replicas that wait: " + std::to_string(its.ranges) + ", with " + size_text(its.bytes) +
            "; " + (its.obstacle != nullptr ? its.obstacle : "their copies do not catch up there"));
  }
  moves_ = std::move(moves);
}

}  // namespace skald::cluster
