// How Cluster judges and begins an operator's removal of a node.
//
// A setting lists the nodes that are being removed. A removal begins only once it is committed
// there, on condition that the list is the one with which it was judged.
#include <algorithm>
#include <sstream>
#include <utility>

#include "balancers/cluster/cluster.h"
#include "balancers/guards.h"
#include "config/base/hex.h"
#include "kv/host/store_id.h"

namespace skald::cluster {
namespace {

constexpr const char* kRemovalsSetting = "removals";

std::vector<NodeId> recorded_removals(const Controls& controls) {
  std::vector<NodeId> nodes;
  if (const std::string* const text = controls.find(kRemovalsSetting)) {
    std::istringstream in(*text);
    for (NodeId node; in >> std::hex >> node.value;) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace

Result<std::string> Cluster::remove(NodeId node) {
  follow_removals();
  if (std::string why = why_not_removed(node); !why.empty()) return Error{std::move(why)};
  std::string list = hex_id(node.value);
  for (const NodeId other : recorded_removals(controls_)) {
    if (!removals_.is_gone(other)) list += " " + hex_id(other.value);
  }
  controls_.replace(kRemovalsSetting, std::move(list));
  auto rest = states_.as_heard(states_.stores(StoreKind::dist));
  for (balancers::StoreInfo& one : rest) one.leaves |= one.store == store_of(node);
  return "the clients and ranges of " + peers_.find(node).name + " move to the other nodes" +
         (peers_.is_heard(node) ? "; keep it running until no range names it. " : ". ") +
         balancers::describe_rest(rest, controls_.count(StoreKind::inbox));
}

/// Unknown nodes are skipped, because a restored backup has the list of another cluster.
void Cluster::follow_removals() {
  controls_.follow();
  for (const NodeId node : recorded_removals(controls_)) {
    if (removals_.has(node) || !SKALD_GUARD(balancers::Guard::kRemovalSpreads)) continue;
    if (node == self_.node) {
      learn_removals({{self_.node, self_.endpoint, self_.name}});
    } else if (knows(node)) {
      learn_removals({peers_.find(node)});
    }
  }
}

bool Cluster::knows(NodeId node) const {
  return peers_.all().contains(node) ||
         std::ranges::count(peers_.members(), node, &KnownNode::node) > 0 ||
         std::ranges::any_of(kStoreKinds, [this, node](StoreKind store) {
           return balancers::has_replicas(store_of(node), landscapes_.ranges(store));
         });
}

std::string Cluster::why_not_removed(NodeId node) const {
  if (node == self_.node) return "a node cannot remove itself; ask another node";
  if (removals_.has(node)) return "it is being removed already";
  if (removals_.all().size() >= landscape::kRemovedMax) return "too many nodes were removed";
  for (const StoreKind store : kStoreKinds) {
    const balancers::Ranges& ranges = landscapes_.ranges(store);
    balancers::View view = view_of(store);
    view.stores = states_.as_heard(view.stores);
    std::string why = balancers::why_not_removed(store_of(node), view.stores, ranges);
    if (why.empty() && view.landscape != nullptr)
      why = balancers::why_not_replaced(store_of(node), view);
    if (!why.empty()) return why;
  }
  return knows(node) ? std::string() : "this node does not know it";
}

}  // namespace skald::cluster
