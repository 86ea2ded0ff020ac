// The ranges of all stores in the cluster: one Landscape for each kind of store, fed by gossip.
//
// A part of Cluster (cluster.h).
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>

#include "balancers/cluster/ready.h"
#include "balancers/node_removal.h"

namespace skald::cluster {

class Landscapes {
 public:
  /// `gossip` and `ready` must outlive this object.
  Landscapes(NodeId self, gossip::Gossip& gossip, Ready& ready)
      : self_(self), gossip_(gossip), ready_(ready) {}

  /// Publishes the announcement of a local store. `loads` covers the ranges that the store leads.
  void announce(StoreKind store, const landscape::StoreAnnouncement& says,
                std::map<RangeId, range::LoadReport> loads);
  /// Updates the landscapes from the stores' announcements in the gossip registry.
  void learn();
  void forget(NodeId node);
  /// Passes changed landscapes to this node's running stores.
  void share();

  /// True once a store of this node has announced itself.
  bool stores_run() const;
  const balancers::Ranges& ranges(StoreKind store) const {
    return of(store).landscape.routes().ranges();
  }
  const landscape::Landscape& landscape(StoreKind store) const { return of(store).landscape; }
  /// A View with `landscape` and `loads` filled in. `landscape` is null until the local store runs.
  balancers::View view(StoreKind store) const;
  /// True if the ranges known to this node do not cover the whole key space.
  bool has_gaps(StoreKind store) const { return !of(store).landscape.routes().gaps().empty(); }
  /// True if `node` is a member of some range. Also true if we cannot tell, because we do not know
  /// all ranges.
  bool may_have_replicas(NodeId node) const;
  /// True if `node` has a vote in a known range, or is gaining or losing one.
  bool votes(NodeId node) const;
  landscape::Size free_room(NodeId node, StoreKind store) const;
  bool cannot_write(NodeId node) const { return has_slow_disk(node) && !has_caught_up(node); }
  /// True if any of the node's stores reports a slow disk.
  bool has_slow_disk(NodeId node) const;
  /// True if the node reports that its replica of `range` has no data.
  bool awaits_snapshot(NodeId node, StoreKind store, RangeId range) const;
  /// True if all of the node's stores report that they have caught up.
  bool has_caught_up(NodeId node) const;
  /// True if this node is no longer a member of any range, and has deleted all its replicas.
  bool is_empty_here() const;

 private:
  struct Kind {
    landscape::Landscape landscape;
    // An immutable copy of `landscape`, made when it was last sent to the local store.
    std::shared_ptr<const landscape::Landscape> shared;
    std::map<RangeId, range::LoadReport> loads;
    bool runs_here = false;
    bool has_changed = false;
  };

  Kind& of(StoreKind store) { return kinds_[static_cast<std::size_t>(store)]; }
  const Kind& of(StoreKind store) const { return kinds_[static_cast<std::size_t>(store)]; }
  void learn(NodeId node, StoreKind store);

  const NodeId self_;
  gossip::Gossip& gossip_;
  Ready& ready_;
  std::array<Kind, 4> kinds_;
};

}  // namespace skald::cluster
