// Messages that start, wake and stop actors, and their answers to the node.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "config/base/ids.h"
#include "config/base/store_kind.h"
#include "kv/range/descriptor.h"

namespace skald::actors {

/// Node -> core actors: stop working, then answer with Stopped. For example, the acceptor stops
/// listening; a loop actor closes every session (0x8B) and answers when the last is gone.
struct Stop {};
struct Stopped {
  std::string who;
};

/// Wakes an actor (route keeper, token checker, store) for periodic or pending work.
struct Tick {};

/// Node -> store, cluster: the node is about to stop, so other nodes must take over its range
/// leadership and its clients. Answered by HandedOver, after a short timeout at the latest.
struct HandOver {};
struct HandedOver {};

/// Node -> store, cluster: the node has begun to serve in this liveness epoch. Carries the
/// addresses of the loop actors and the route keeper; until it arrives, the store holds back its
/// messages for them. An epoch number of 0 means that the node has stopped serving.
struct NodeServes {
  LivenessEpoch epoch;
  std::vector<caf::actor> loop_actors;
  caf::actor route_keeper;
};

/// Node -> store: end this epoch and the node's earlier epochs in every range. The store echoes the
/// message once that is applied.
struct EndEpochEverywhere {
  LivenessEpoch epoch;
};

/// Store -> node: the other nodes have ended this node's epoch.
struct EpochEnded {};

/// Store -> node, once: the store's ranges accept requests, and its in-memory data for topic
/// matching has been rebuilt.
/// * `ended`: this node's newest liveness epoch that the store knows to be over.
/// * `stamp_us`: the time stamp of the newest command in any of its ranges.
struct StoreReady {
  StoreKind store = StoreKind::dist;
  EpochNumber ended;
  std::uint64_t stamp_us = 0;
  std::vector<range::Descriptor> ranges;
};

/// Store -> node, until node time is settled: see host::Untimed.
struct StoreUntimed {
  StoreKind store = StoreKind::dist;
  std::uint64_t stamp_us = 0;
  std::vector<NodeId> voters;
};

/// Node -> cluster: the cluster id is stored in the data directory and may be announced.
struct ClusterSettled {};

}  // namespace skald::actors
