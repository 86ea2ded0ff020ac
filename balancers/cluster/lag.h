// A node lags while its link to the leader of a range is crowded. Its copies then fall behind, so
// it cannot stand in for a voter that stops (NodeStates::able()).
#pragma once

#include <algorithm>
#include <string_view>

#include "balancers/cluster/node_states.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::cluster {

/// A gossip key: "yes" while the node lags.
inline constexpr std::string_view kLagsKey = "lags";

inline bool lags(const NodeStates& states) {
  for (const NodeId node : states.peers.connected()) {
    if (states.environment.link(node).delay_us < timing::kCrowdedUs || !states.peers.is_heard(node))
      continue;
    for (const StoreKind store : kStoreKinds) {
      const balancers::View view = states.landscapes.view(store);
      const auto is_led_there = [&](const auto& one) {
        return node_of(view.leader_of(one.first)) == node;
      };
      if (view.landscape != nullptr && std::ranges::any_of(view.ranges(), is_led_there))
        return true;
    }
  }
  return false;
}

}  // namespace skald::cluster
