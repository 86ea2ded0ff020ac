// One node's view of the cluster. This class founds or joins the cluster, gossips with the other
// members, and removes and drains nodes. It also decides when this node may start serving, and
// builds the input for the balancers.
//
// There is one instance per node, and it does no I/O. Its owner (the cluster actor or the
// simulator) calls take_ready() after each input and carries out the result. Errors are worded as
// answers to operators' commands.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancers/cluster/clocks.h"
#include "balancers/cluster/cluster_symptoms.h"
#include "balancers/cluster/controls.h"
#include "balancers/cluster/landscapes.h"
#include "balancers/cluster/levels.h"
#include "balancers/cluster/node_states.h"
#include "balancers/cluster/peers.h"
#include "balancers/cluster/ready.h"
#include "balancers/cluster/rebuilds.h"
#include "balancers/cluster/start.h"

namespace skald::cluster {

/// A node as it is shown to operators.
struct NodeInfo {
  KnownNode known;
  bool is_connected = false;
  std::uint64_t silent_us = 0;
  bool leaves = false;
  bool drains = false;
  std::string zone{};
  bool is_edge = false;
  std::optional<DiskReport> disk{};
  std::uint64_t scrubbed_ms = 0;  ///< see Scrubs
};

class Cluster {
 public:
  /// `options` and `environment` must outlive this object.
  Cluster(Start start, const config::Options& options, const Environment& environment);

  /// Call it every timing::kClusterTickMs.
  void tick();
  Ready take_ready();

  // -- this node

  /// Applies the decision whether to found a cluster, join one or wait. range_bootstrap() computes
  /// it from Ready::bootstrap.
  void decide(const balancers::BootstrapPlan& plan);
  /// Starts announcing the cluster id to other nodes. Call it only once the id is stored in the
  /// data directory, so that a crash cannot make this node forget an id that it has announced.
  void settle();
  /// Records whether this node serves clients. Pass false when its liveness epoch has ended. Other
  /// nodes may then have replaced it as a voter, so it reports not ready until it is a voter again.
  void serve(bool serves = true);
  /// Announces that this node is about to stop, so that no node counts it towards a quorum in
  /// margin().
  void leave();
  Landscapes& landscapes() { return landscapes_; }
  Clocks& clocks() { return clocks_; }

  // -- other nodes

  void on_peer(NodeId node, bool connected);
  void hear(const Introduction& says);
  void hear(NodeId from, const gossip::Message& message);

  // -- operators

  /// Starts the permanent removal of `node` from the cluster. Before it answers the operator, the
  /// caller must commit Controls::take_change(), or without one, write Ready::news to disk.
  Result<std::string> remove(NodeId node);
  /// Calls Controls::follow(), and begins the removals that have been committed.
  void follow_removals();
  /// Requests that `node` be drained at `rate` clients per second; nullopt ends the drain.
  Result<std::string> drain(NodeId node, std::optional<std::uint64_t> rate);
  /// The other members that are not drained.
  gossip::Nodes undrained_members() const;
  /// Returns how many more nodes may fail before a range loses its quorum, assuming that the node
  /// `without` is already down. Negative if a quorum is already lost. A node also counts as down if
  /// it is silent, not ready, unable to write, stopping, or without a direct link to another voter.
  std::int64_t margin(NodeId without = {}) const;
  /// Returns an Error if the cluster would not survive a stop of `node` now.
  Result<std::string> may_stop(NodeId node) const;
  /// Checks whether the cluster's data format version (level) can be raised to `wanted`. Considers
  /// every node that is a member, holds a replica, or is about to join.
  Result<LevelVerdict> check_level(std::uint64_t wanted) const;
  Controls& controls() { return controls_; }
  /// Lists all nodes, starting with this one. If a disconnected node shares its name with another
  /// node, its id is appended to the name.
  std::vector<NodeInfo> nodes() const;
  std::map<RangeId, RangeState> ranges() const;

  const Introduction& self() const { return self_; }
  const Peers& peers() const { return peers_; }
  /// Lets other parts of the node use gossip entries.
  gossip::Gossip& gossip() { return gossip_; }
  const NodeStates& states() const { return states_; }

 private:
  void note(Notice::Level level, std::string text);
  void wait_for(std::string what);
  void introduce();
  bool fits_level(const Introduction& says);
  std::string missing() const;
  bool ranges_have_voters() const;
  std::string lacks_for_seats() const;
  bool awaits_a_third() const;
  bool inboxes_have_leaders() const;
  bool hears_quorums() const;

  void balance();
  balancers::View view_of(StoreKind store) const;
  void record_counts();
  void count_voters(StoreKind store, const balancers::View& view);
  void warn_if_not_spared(const balancers::View& inboxes);

  bool is_starting() const;
  void follow_settings();
  void follow_drain();
  void watch_disks();
  bool knows(NodeId node) const;
  std::string why_not_removed(NodeId node) const;
  void learn_removals(const std::vector<KnownNode>& nodes);
  void remove_replaced();
  bool is_vacated() const;
  void forget_edges();
  void part_from_removed();

  const config::Options& options_;
  const Environment& environment_;
  const std::uint64_t started_us_;
  const std::uint64_t seed_;
  Introduction self_;
  Ready ready_;
  gossip::Gossip gossip_;
  Peers peers_;
  Landscapes landscapes_;
  Controls controls_;
  balancers::Removals removals_;
  const NodeStates states_{self_.node, started_us_, environment_, gossip_,
                           peers_,     landscapes_, controls_,    removals_};
  Scrubs scrubs_{states_, gossip_, ready_};
  Rebuilds rebuilds_;
  Clocks clocks_{states_, ready_};
  ClusterSymptoms symptoms_{states_, scrubs_, rebuilds_, clocks_, self_.name};
  landscape::NodeStatus status_;
  landscape::NodeStatus told_;
  std::string waits_for_;
  std::set<std::string> conflicts_;  // configuration conflicts already logged
  bool is_settled_ = false;
  bool serves_ = false;
  // Whether this node's disk was slow at the last check. Used to log only changes.
  bool has_slow_disk_ = false;
  // False while `hold_replicas = false` has no effect on this node. Used to warn only when that
  // begins.
  bool is_spared_ = true;
  // True if the next tick must send our introduction to the peers, ahead of the regular interval.
  bool has_news_ = true;
  bool peers_changed_ = false;  // a peer has changed since RangeBootstrap last ran
  std::uint64_t introduced_us_ = 0;
  std::uint64_t balanced_us_ = 0;
  std::uint64_t record_us_ = 0;        // when record_counts() may try again
  std::uint64_t clients_gone_us_ = 0;  // see is_vacated()
};

}  // namespace skald::cluster
