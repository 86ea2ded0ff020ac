// The scrubs of the cluster: spreads their orders by gossip, and reads their results.
//
// A part of Cluster (cluster.h). Each node verifies its own files (host::DiskHealth), and each
// store announces the digests of its replicas (host::Digests).
#pragma once

#include <map>
#include <string>

#include "balancers/cluster/node_states.h"

namespace skald::cluster {

/// A node's gossiped report on its files. The first four fields copy its host::DiskHealth.
struct DiskReport {
  std::string damage{};
  host::ScrubOrder order{};
  std::uint64_t verified_ms = 0;
  std::uint32_t percent = 0;
  // For rebuilds.h:
  bool has_log = false;        ///< its stores run
  NodeId successor{};          ///< the id that it would take, if it asks for a permit
  std::uint64_t asked_ms = 0;  ///< the scrub that it has ordered for that; 0: none
  NodeId permitted{};          ///< the new id in the permit, by its current copy of the dist range

  void fields(auto& f) {
    f(damage, order, verified_ms, percent, has_log, successor, asked_ms, permitted);
  }
};

class Scrubs {
 public:
  /// The arguments must outlive this object.
  Scrubs(const NodeStates& states, gossip::Gossip& gossip, Ready& ready)
      : states_(states), gossip_(gossip), ready_(ready) {}

  /// Takes the present reports. The caller may then change own(), and must call tell().
  void hear();
  DiskReport& own() { return reports_[states_.self]; }
  void tell();

  /// Those of this node, and of the nodes that it hears.
  const std::map<NodeId, DiskReport>& reports() const { return reports_; }
  /// The newest scrub that the node has finished, with files and digests; 0 if there is none.
  std::uint64_t scrubbed_ms(NodeId node) const;
  /// Null if the node has none.
  const landscape::Digest* digest(NodeId node, StoreKind store, RangeId range) const;
  /// The nodes whose digests of the range have the same log index, by their hash.
  std::map<std::uint32_t, std::vector<NodeId>> compare(StoreKind store,
                                                       const range::Descriptor& range) const;

 private:
  const NodeStates& states_;
  gossip::Gossip& gossip_;
  Ready& ready_;
  std::map<NodeId, DiskReport> reports_;
};

}  // namespace skald::cluster
