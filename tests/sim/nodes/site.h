// A fixture for scripted cases: new nodes that form a cluster, with balancers and a simulated
// operator.
#pragma once

#include "balancers/cluster/cluster.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/nodes/operator.h"

namespace skald::sim {

struct Site : broker::World {
  /// Creates the nodes. If `starts` is set, also starts them and waits until the cluster is
  /// balanced. If `voter_count` is 0, the number of voters per range follows from the number of
  /// nodes.
  explicit Site(std::uint32_t nodes, std::uint32_t voter_count = 0, bool starts = true,
                std::uint32_t zones = 0, bool splits = true)
      : World(options_of(nodes, voter_count, zones, splits)) {
    if (!starts) return;
    for (MqttNode* one : by.members()) by.start(*one);
    if (nodes >= 3 && splits) by.await_even();
    SKALD_ASSERT(in_balance().none());
    pass(10 * kSecond);  // give the balancer time to spread the leaders evenly
  }

  /// Nodes are numbered from 1.
  MqttNode& operator[](std::size_t number) { return cluster.node(NodeId{number}); }
  Violation in_balance() {
    by.await_balance();
    return by.violation();
  }

  Operator by{cluster, stage, scheduler, Random(1)};

 private:
  static MqttNodeOptions options_of(std::uint32_t nodes, std::uint32_t voter_count,
                                    std::uint32_t zones, bool splits) {
    MqttNodeOptions options{.nodes = nodes, .voters = 0, .balances = true, .zones = zones};
    options.config.inbox_store.spread_mib_per_s = 0;
    options.config.inbox_store.range_split = splits;
    options.set_voter_count(voter_count);
    return options;
  }
};

/// The number of nodes that `node` knows, including itself.
inline std::string nodes_known_to(MqttNode& node) {
  return *node.command(
      [](cluster::Cluster& cluster) { return std::to_string(cluster.nodes().size()); });
}

}  // namespace skald::sim
