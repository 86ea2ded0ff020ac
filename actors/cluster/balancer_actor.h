// The balancers' actors. Each looks at what the nodes have told, and sends its commands to the
// replicas of this node; that of RangeBootstrap sends its plan to the cluster actor.
//
// Pinned to the control loop; the cluster actor makes and ends it. What it wants, and when, is
// decided in balancers/.
#pragma once

#include <map>
#include <string>

#include "actors/loop/pinned.h"
#include "actors/messages.h"
#include "actors/node_state.h"
#include "balancers/balancer.h"
#include "balancers/pace.h"

namespace skald::actors {

class BalancerActor final : public Pinned {
 public:
  BalancerActor(caf::actor_config& config, NodeState& node, StoreKind store,
                balancers::Balancer balancer);

  const char* name() const override { return "balancer"; }
  caf::behavior make_behavior() override;

 private:
  void look(const balancers::View& view);
  void answered(const RangeManaged& managed);

  NodeState& node_;
  const StoreKind store_;
  const std::string full_name_;  // "inbox.range_leader"
  const balancers::Balancer balancer_;
  balancers::Pace pace_;
  std::map<RangeId, std::string> asked_;  // in words; bounded by the ranges that are led here
};

class BootstrapActor final : public Pinned {
 public:
  using Pinned::Pinned;

  const char* name() const override { return "balancer"; }
  caf::behavior make_behavior() override {
    card().say("range_bootstrap");
    return {[](const BootstrapLook& look) {
      return BootstrapPlanned{balancers::range_bootstrap(look.view)};
    }};
  }
};

}  // namespace skald::actors
