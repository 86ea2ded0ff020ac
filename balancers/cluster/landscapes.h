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
  /// The references outlive it.
  Landscapes(NodeId self, gossip::Gossip& gossip, Ready& ready)
      : self_(self), gossip_(gossip), ready_(ready) {}

  /// Of a store of this node. `loads`: of the ranges that it leads.
  void announce(StoreKind store, const landscape::StoreAnnouncement& says,
                std::map<RangeId, range::LoadReport> loads);
  /// Takes the newer announcements from the registry.
  void learn();
  void forget(NodeId node);
  /// Tells each change to those stores of this node that run.
  void share();

  /// A store of this node has announced itself.
  bool stores_run() const;
  const balancers::Ranges& ranges(StoreKind store) const {
    return of(store).landscape.routes().ranges();
  }
  /// With `landscape` and `loads`. The first is null until the store of this node runs.
  balancers::View view(StoreKind store) const;
  /// Some keys have no range that this node knows of.
  bool has_gaps(StoreKind store) const { return !of(store).landscape.routes().gaps().empty(); }
  /// A range names the node, or this one does not know all ranges.
  bool may_have_replicas(NodeId node) const;
  /// One of its stores says so.
  bool has_slow_disk(NodeId node) const;
  /// All of its stores say so.
  bool has_caught_up(NodeId node) const;
  /// No range names this node, and no copy is left here.
  bool is_empty_here() const;

 private:
  struct Kind {
    landscape::Landscape landscape;
    std::shared_ptr<const landscape::Landscape> shared;  // as the store knows it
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
