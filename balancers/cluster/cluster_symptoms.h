// Finds the symptoms of the cluster, as one node sees it: of nodes, links, leaders and replicas.
//
// A part of Cluster (cluster.h). It only reads the other parts, which must outlive it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "balancers/cluster/clocks.h"
#include "balancers/cluster/node_states.h"
#include "balancers/cluster/rebuilds.h"
#include "config/problems/symptoms.h"

namespace skald::cluster {

class ClusterSymptoms {
 public:
  ClusterSymptoms(const NodeStates& states, const Scrubs& scrubs, const Rebuilds& rebuilds,
                  const Clocks& clocks, std::string own_name)
      : states_(states),
        scrubs_(scrubs),
        rebuilds_(rebuilds),
        clocks_(clocks),
        own_name_(std::move(own_name)) {}

  /// Call it once a second. Requires: `ready` has new views, voters and a margin.
  std::vector<problem::Symptom> look(const Ready& ready);

 private:
  struct Leaders {
    std::uint64_t term = 0;
    std::deque<std::uint64_t> changed_us;  // the latest changes
  };
  /// The replicas that should go to one node, or leave it.
  struct Moves {
    std::size_t ranges = 0;
    std::uint64_t bytes = 0;
    const char* obstacle = nullptr;
    std::uint64_t since_us = 0;  // when their number last changed
  };

  std::string name_of(NodeId node) const;
  bool is_dead(NodeId node) const;
  void add_nodes();
  void add_links();
  void add_damage();
  void add_redundancy(const Ready& ready);
  void add_leaders(StoreKind store, const balancers::View& view);
  void add_zones(StoreKind store, const balancers::View& view);
  void find_moves(StoreKind store, const balancers::View& view,
                  std::map<NodeId, Moves>& moves) const;
  void add_moves(std::map<NodeId, Moves> moves);

  const NodeStates& states_;
  const Scrubs& scrubs_;
  const Rebuilds& rebuilds_;
  const Clocks& clocks_;
  const std::string own_name_;
  problem::Symptoms symptoms_;
  std::map<RangeId, Leaders> leaders_;
  std::map<NodeId, Moves> moves_;
};

}  // namespace skald::cluster
