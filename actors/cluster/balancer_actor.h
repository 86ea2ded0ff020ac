// The actors that run the balancers. Each one examines the reports of all nodes, and sends commands
// to this node's replicas. The exception is the actor for RangeBootstrap, which sends its plan to
// the cluster actor.
//
// Pinned to the control loop; the cluster actor creates and ends these actors. The code in
// balancers/ decides which commands they send, and when.
#pragma once

#include <map>
#include <string>

#include "actors/loop/pinned.h"
#include "actors/messages/cluster.h"
#include "actors/state/node_state.h"
#include "balancers/balancer.h"
#include "balancers/pace.h"

namespace skald::actors {

class BalancerActor final : public Pinned {
 public:
  BalancerActor(caf::actor_config& config, NodeState& node, StoreKind store,
                balancers::Balancer balancer);

  const char* name() const override { return "balancer"; }
  Handlers make_handlers() override;

 private:
  void look(const balancers::View& view);
  void answered(const RangeManaged& managed);

  NodeState& node_;
  const StoreKind store_;
  const std::string full_name_;  // store and balancer, such as "inbox.range_leader"
  const balancers::Balancer balancer_;
  balancers::Pace pace_;
  // Descriptions of pending commands, at most one for each range that this node leads.
  std::map<RangeId, std::string> asked_;
};

class BootstrapActor final : public Pinned {
 public:
  using Pinned::Pinned;

  const char* name() const override { return "balancer"; }
  Handlers make_handlers() override {
    actor_stats().say("range_bootstrap");
    return {[](const BootstrapWanted& look) {
      return BootstrapPlanned{balancers::range_bootstrap(look.view)};
    }};
  }
};

}  // namespace skald::actors
