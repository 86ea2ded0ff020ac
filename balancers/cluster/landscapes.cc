#include "balancers/cluster/landscapes.h"

#include <algorithm>
#include <utility>

#include "config/base/hex.h"
#include "kv/host/store_id.h"
#include "kv/wire/cluster_codec.h"

namespace skald::cluster {
namespace {

/// The registry key for the announcement of a store.
std::string announcement_key(StoreKind store) { return std::string("store.") + store_name(store); }

}  // namespace

void Landscapes::announce(StoreKind store, const landscape::StoreAnnouncement& says,
                          std::map<RangeId, range::LoadReport> loads) {
  gossip_.set(announcement_key(store), wire::encode(says));
  of(store).loads = std::move(loads);
  of(store).runs_here = true;
  learn(self_, store);
}

void Landscapes::learn() {
  for (const NodeId node : gossip_.registry().nodes()) {
    for (const StoreKind store : kStoreKinds) learn(node, store);
  }
}

void Landscapes::learn(NodeId node, StoreKind store) {
  const gossip::Entry* says = gossip_.registry().find(node, announcement_key(store));
  if (says == nullptr) return;
  Kind& kind = of(store);
  const landscape::StoreView* known = kind.landscape.store(store_of(node));
  if (known != nullptr && known->last.version >= says->version) return;
  Result<landscape::StoreAnnouncement> announcement = wire::decode_store(says->value);
  if (!announcement) {
    ready_.notices.push_back(
        {Notice::Level::warning, std::string("cluster: store ") + store_name(store) + " of node " +
                                     hex_id(node.value) +
                                     " cannot be decoded: " + announcement.error().message});
    return;
  }
  announcement->store = store_of(node);
  announcement->node = node;
  announcement->version = says->version;
  kind.has_changed |= kind.landscape.announce(*announcement);
}

void Landscapes::forget(NodeId node) {
  for (Kind& kind : kinds_) {
    kind.landscape.forget(store_of(node));
    kind.has_changed = true;
  }
}

void Landscapes::share() {
  for (const StoreKind store : kStoreKinds) {
    Kind& kind = of(store);
    if (!kind.runs_here || !std::exchange(kind.has_changed, false)) continue;
    kind.shared = std::make_shared<const landscape::Landscape>(kind.landscape);
    ready_.landscapes.emplace_back(store, kind.shared);
  }
}

bool Landscapes::stores_run() const { return std::ranges::any_of(kinds_, &Kind::runs_here); }

balancers::View Landscapes::view(StoreKind store) const {
  return {.self = store_of(self_),
          .stores = {},
          .landscape = of(store).shared,
          .loads = of(store).loads};
}

bool Landscapes::may_have_replicas(NodeId node) const {
  return std::ranges::any_of(kStoreKinds, [&](StoreKind store) {
    return has_gaps(store) || balancers::has_replicas(store_of(node), ranges(store));
  });
}

bool Landscapes::votes(NodeId node) const {
  return std::ranges::any_of(kStoreKinds, [&](StoreKind store) {
    return std::ranges::any_of(ranges(store), [node](const auto& range) {
      const range::Replica* there = range.second.on(store_of(node));
      return there != nullptr && there->role != range::Replica::Role::kLearner;
    });
  });
}

landscape::Size Landscapes::free_room(NodeId node, StoreKind store) const {
  const landscape::StoreView* seen = of(store).landscape.store(store_of(node));
  return seen == nullptr ? landscape::kUnknownRoom : seen->last.free;
}

bool Landscapes::has_slow_disk(NodeId node) const {
  return std::ranges::any_of(kinds_, [node](const Kind& kind) {
    const landscape::StoreView* store = kind.landscape.store(store_of(node));
    return store != nullptr && store->last.has_slow_disk;
  });
}

bool Landscapes::awaits_snapshot(NodeId node, StoreKind store, RangeId range) const {
  const landscape::StoreView* seen = of(store).landscape.store(store_of(node));
  return seen != nullptr && std::ranges::count(seen->last.empty, range) > 0;
}

bool Landscapes::has_caught_up(NodeId node) const {
  return std::ranges::all_of(kStoreKinds, [&](StoreKind kind) {
    const landscape::StoreView* store = of(kind).landscape.store(store_of(node));
    if (store == nullptr || !store->last.has_caught_up) return false;
    // The store's has_caught_up flag covers only the ranges that the store knows about. So also
    // check that it holds a replica of every range that lists it as a member.
    return std::ranges::all_of(ranges(kind), [&](const auto& range) {
      return range.second.on(store_of(node)) == nullptr || store->holds.contains(range.first);
    });
  });
}

bool Landscapes::is_empty_here() const {
  return !may_have_replicas(self_) && std::ranges::all_of(kinds_, [this](const Kind& kind) {
    const landscape::StoreView* own = kind.landscape.store(store_of(self_));
    return own == nullptr || own->holds.empty();
  });
}

}  // namespace skald::cluster
