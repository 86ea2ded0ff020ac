// The cluster as this node sees it: founds or joins it, gossips with its nodes, and tells the
// stores and balancers of this one what it learns.
//
// One a node, pinned to the control loop. Pure cores decide (gossip/, balancers/). Until it has
// told the node of its decision (ClusterDecided), the node has no stores and takes no clients.
//
// Bounds: kNodesMax nodes are remembered; what they say is bounded by the network's frames.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/cluster/tenant_news.h"
#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages.h"
#include "actors/node_state.h"
#include "balancers/balancer.h"
#include "balancers/node_removal.h"
#include "balancers/range_bootstrap.h"
#include "balancers/replica_cnt.h"
#include "gossip/gossip.h"
#include "kv/landscape/landscape.h"

namespace skald::actors {

class ClusterActor final : public Pinned {
 public:
  /// `main` is told ClusterDecided.
  ClusterActor(caf::actor_config& config, NodeState& node, landscape::Introduction self,
               caf::actor main);

  const char* name() const override { return "cluster"; }
  caf::behavior make_behavior() override;
  void on_exit() override { close(); }

 private:
  struct Peer {
    landscape::Introduction says;
    std::uint64_t heard_us = 0;
  };
  struct Balancer {
    std::string name;
    bool is_enabled = true;                      ///< in this node's configuration
    std::shared_ptr<const std::string> failure;  ///< see balancers::Balancer
    caf::actor actor;

    bool has_failed() const { return failure != nullptr && !failure->empty(); }
  };
  /// The stores of one kind.
  struct Kind {
    landscape::Landscape landscape;
    std::shared_ptr<const landscape::Landscape> shared;  ///< as the stores know it; null at first
    std::vector<Balancer> balancers;
    std::map<RangeId, range::LoadReport> loads;  ///< of those that are led here
    bool changed = false;
  };

  void tick();
  void close();

  // Before and after the decision: who is there?
  void hear(const PeerFrames& frames);
  void hear_introductions(const PeerFrames& frames);
  void answer_lanes(const PeerFrames& frames);
  void remember(const landscape::Introduction& member);
  void decide();
  void log_once(const std::string& error);
  void introduce();
  bool is_heard(NodeId node) const;
  bool is_member(const Peer& peer) const;
  std::size_t nodes_alive() const;

  // Within the cluster.
  gossip::Nodes members_heard() const;
  void hear_gossip(const PeerFrames& frames);
  void talk();
  void announced(const StoreAnnounced& announced);
  void learn_stores();
  void learn_store(NodeId node, StoreKind store);
  void tell_what_is_missing();
  std::string stores_with_gaps() const;
  bool ranges_have_voters() const;
  void share();

  std::vector<balancers::Balancer> balancers_for(StoreKind store);
  void make_balancers();
  void balance();
  void place_bridges(const balancers::View& inboxes);
  std::vector<balancers::StoreSeen> stores_seen(StoreKind of) const;
  void warn_if_not_spared(const balancers::View& inboxes);
  bool has_successor(NodeId node) const;
  void count_voters(StoreKind store, const balancers::View& view,
                    std::vector<RangeVoters>& to) const;

  // cluster_admin.cc
  ClusterSeen look(LookWanted wanted) const;
  void carry_out(const OperatorCommand& wanted);
  static std::string name_of(StoreKind store, const Balancer& balancer);
  bool is_switched_on(StoreKind store, const Balancer& balancer) const;
  admin::Answer switch_balancer(const admin::SwitchBalancer& command);
  admin::Answer tune_balancer(const admin::TuneBalancer& command);
  Status check_balancer(const std::string& name) const;
  Status change_setting(const admin::TuneBalancer& command);
  admin::Answer set_limit(const admin::SetLimit& command);
  void follow_settings();
  void follow_tuning();
  /// Calls `each` with the name of every balancer, and whether it is on.
  template <class Each>
  void each_balancer(Each each) const {
    for (const StoreKind store : kStoreKinds) {
      for (const Balancer& one : kinds_[index(store)].balancers) {
        each(name_of(store, one), is_switched_on(store, one));
      }
    }
  }

  // node_drains.cc
  /// See broker::Drain::set().
  std::uint32_t drain_rate(NodeId node) const;
  bool drains(NodeId node) const { return drain_rate(node) != broker::Drain::kOff; }
  void follow_drain();
  bool has_refuge_from(NodeId node) const;
  admin::Answer drain(const admin::DrainNode& command);

  // node_removals.cc
  void remove(std::uint64_t asker, NodeId id);
  void learn_removals(const std::vector<landscape::KnownNode>& nodes);
  void follow_own_removal();
  void removals_kept(const RemovalsKept& kept);
  std::string why_not_removed(NodeId node) const;
  std::string after_removal() const;
  std::vector<balancers::StoreSeen> stores_heard(StoreKind of) const;
  void part_from_removed();
  bool is_empty() const;
  bool may_have_replicas(NodeId node) const;

  static std::size_t index(StoreKind kind) { return static_cast<std::size_t>(kind); }

  NodeState& node_;
  landscape::Introduction self_;
  caf::actor main_;
  const std::uint64_t started_us_;
  std::optional<Ticker> ticker_;
  bool decided_ = false;
  bool settled_ = false;
  bool is_spared_ = true;  // by ReplicaCnt, if it declines inbox replicas
  std::set<NodeId> connected_;
  std::map<NodeId, Peer> peers_;
  /// Members, also from before this start, until an operator removes them.
  std::vector<landscape::KnownNode> met_;
  gossip::Gossip gossip_;
  TenantNews tenant_news_;
  std::array<Kind, 4> kinds_;        // by StoreKind
  std::uint64_t settings_hash_ = 0;  // when they were last followed
  config::Options tuned_;            // only those of stores: with the changes of `skald ctl tune`
  std::set<std::string> logged_;
  balancers::Removals removals_;
  /// Answers that wait until so many removals are in the data directory.
  struct Removing {
    std::size_t count = 0;
    caf::actor who;
    Commanded answer;
  };
  std::vector<Removing> removing_;
  bool news_ = true;  // for the other nodes
  std::uint64_t introduced_us_ = 0;
  std::uint64_t balanced_us_ = 0;
};

}  // namespace skald::actors
