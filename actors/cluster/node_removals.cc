// An operator takes a node out of the cluster: balancers/node_removal.h decides, this carries out.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/cluster/cluster_actor.h"
#include "kv/host/store_id.h"

namespace skald::actors {

void ClusterActor::remove(std::uint64_t asker, NodeId id) {
  auto who = caf::actor_cast<caf::actor>(current_sender());
  if (std::string why = why_not_removed(id); !why.empty()) {
    send(who, Commanded{asker, admin::Refused{std::move(why)}});
    return;
  }
  const auto met = std::ranges::find(met_, id, &landscape::KnownNode::node);
  landscape::KnownNode node = met == met_.end() ? landscape::KnownNode{id, {}, {}} : *met;
  if (const auto peer = peers_.find(id); peer != peers_.end()) {
    node = {id, peer->second.says.endpoint, peer->second.says.name};
  }
  learn_removals({node});
  Removing& removing = removing_.emplace_back();  // in place: see balancers::change_replicas
  removing.count = removals_.all().size();
  removing.who = std::move(who);
  removing.answer.asker = asker;
  removing.answer.answer.emplace<admin::Done>().text = after_removal();
}

/// In words for the operator; empty: it can be removed.
std::string ClusterActor::why_not_removed(NodeId node) const {
  if (node == self_.node) return "a node cannot remove itself; ask another node";
  if (removals_.has(node)) return "it is being removed already";
  if (removals_.all().size() >= landscape::kRemovedMax) return "too many nodes were removed";
  bool known =
      peers_.contains(node) || std::ranges::count(met_, node, &landscape::KnownNode::node) > 0;
  for (const StoreKind store : kStoreKinds) {
    const Kind& kind = kinds_[index(store)];
    const auto& ranges = kind.landscape.routes().ranges();
    known = known || balancers::has_replicas(store_of(node), ranges);
    std::string why = balancers::why_not_removed(store_of(node), stores_heard(store), ranges);
    if (!why.empty()) return why;
  }
  return known ? std::string() : "this node does not know it";
}

/// Gossip takes 5 s to call a node dead. An operator is not to count on one that is silent now.
std::vector<balancers::StoreSeen> ClusterActor::stores_heard(StoreKind of) const {
  std::vector<balancers::StoreSeen> stores = stores_seen(of);
  for (balancers::StoreSeen& seen : stores) {
    const NodeId node = node_of(seen.store);
    if (seen.silent_us == 0 && node != self_.node && !is_heard(node)) seen.silent_us = 1;
  }
  return stores;
}

std::string ClusterActor::after_removal() const {
  return "its ranges move to the other nodes; `skald ctl nodes` lists it until then. " +
         balancers::describe_rest(stores_heard(StoreKind::dist),
                                  {node_.options.inbox_store.voter_count, 0});
}

/// From an operator, or from another node.
void ClusterActor::learn_removals(const std::vector<landscape::KnownNode>& nodes) {
  const std::size_t known = removals_.all().size();
  if (!removals_.learn(nodes)) return;
  for (std::size_t i = known; i < removals_.all().size(); ++i) {
    const landscape::KnownNode& node = removals_.all()[i];
    if (node.node == self_.node) {
      spdlog::error(
          "cluster: an operator removes this node: its ranges move to the other nodes, then it "
          "closes its clients. To use it again, empty {}",
          node_.options.node.data_dir);
    } else {
      spdlog::warn("cluster: an operator removes {} ({:016x}): its ranges move to other nodes",
                   node.name, node.node.value);
    }
  }
  news_ = true;
  send(main_, NodesRemoved{removals_.all()});
}

/// A node that was away when it was removed hears of it only by being refused.
void ClusterActor::follow_own_removal() {
  if (node_.network->is_removed()) learn_removals({{self_.node, self_.endpoint, self_.name}});
  node_.is_removed = removals_.has(self_.node);
}

void ClusterActor::removals_kept(const RemovalsKept& kept) {
  std::erase_if(removing_, [&](Removing& one) {
    if (one.count > kept.count) return false;
    if (!kept.status) {
      one.answer.answer = admin::Refused{"it is removed, but this node cannot store that: " +
                                         kept.status.error().message};
    }
    send(one.who, std::move(one.answer));
    return true;
  });
}

/// Every key has a range that this node knows, none of them is here, and no copy is left.
bool ClusterActor::is_empty() const {
  return std::ranges::all_of(kStoreKinds, [this](StoreKind store) {
    const Kind& kind = kinds_[index(store)];
    const route::RouteTable& routes = kind.landscape.routes();
    const landscape::StoreView* own = kind.landscape.store(store_of(self_.node));
    return routes.gaps().empty() && (own == nullptr || own->holds.empty()) &&
           !balancers::has_replicas(store_of(self_.node), routes.ranges());
  });
}

/// A range names the node, or this one does not know all ranges.
bool ClusterActor::may_have_replicas(NodeId node) const {
  return std::ranges::any_of(kStoreKinds, [&](StoreKind store) {
    const route::RouteTable& routes = kinds_[index(store)].landscape.routes();
    return !routes.gaps().empty() || balancers::has_replicas(store_of(node), routes.ranges());
  });
}

void ClusterActor::part_from_removed() {
  const bool has_to_go = removals_.has(self_.node) && (node_.network->is_removed() || is_empty());
  if (has_to_go && node_.all_up && !node_.life_ended.exchange(true)) {
    spdlog::error("cluster: this node is removed, and its ranges are with the others");
  }
  const auto has_replicas = [this](NodeId node) { return may_have_replicas(node); };
  for (const landscape::KnownNode& gone :
       removals_.take_gone(Clock::monotonic_us(), has_replicas, connected_)) {
    if (gone.node == self_.node) continue;
    node_.network->forget(gone.node, gone.endpoint);
    peers_.erase(gone.node);
    const auto is_gone = [&gone](const landscape::KnownNode& one) { return one.node == gone.node; };
    if (std::erase_if(met_, is_gone) > 0) {
      spdlog::warn("cluster: {} ({:016x}) is removed: this node talks to it no more", gone.name,
                   gone.node.value);
      send(main_, MembersMet{met_});
    }
    gossip_.forget(gone.node);
    for (const StoreKind store : kStoreKinds) {
      Kind& kind = kinds_[index(store)];
      kind.landscape.forget(store_of(gone.node));
      kind.changed = true;
    }
  }
}

}  // namespace skald::actors
