// Keeps the introductions received from other nodes, and tracks which of those nodes are members of
// our cluster.
//
// A part of Cluster (cluster.h). Bound: kNodesMax nodes are remembered; further ones are ignored.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "balancers/cluster/ready.h"

namespace skald::cluster {

inline constexpr std::size_t kNodesMax = 1000;

class Peers {
 public:
  using Peer = balancers::BootstrapView::Peer;

  /// `members` come from the data directory. `environment` and `ready` must outlive this object.
  Peers(std::vector<KnownNode> members, const Environment& environment, Ready& ready)
      : members_(std::move(members)), environment_(environment), ready_(ready) {}

  void set_cluster(ClusterId cluster) { cluster_ = cluster; }
  void set_connected(NodeId node, bool connected);
  /// Records a peer's introduction. Returns true if it is new or has changed.
  bool hear(const Introduction& says);
  /// Stores the name and address of a member. If a silent node had the same address, the new member
  /// has replaced it. The old node stays listed as long as `may_have_replicas` returns true for it.
  void remember(const Introduction& member, const std::function<bool(NodeId)>& may_have_replicas);
  /// Returns true if the node was a member.
  bool forget(NodeId node);

  const std::map<NodeId, Peer>& all() const { return peers_; }
  /// The other members of the cluster. Members known from before a restart stay listed until they
  /// are removed or replaced.
  const std::vector<KnownNode>& members() const { return members_; }
  const std::set<NodeId>& connected() const { return connected_; }
  /// The time at which the node connected. Requires: it is connected.
  std::uint64_t connected_us(NodeId node) const { return connected_us_.at(node); }
  /// The time of the node's last introduction; 0 if there was none since we started.
  std::uint64_t introduced_us(NodeId node) const;
  bool is_heard(NodeId node) const;
  /// True if the node has introduced itself as a member of this cluster.
  bool is_member(NodeId node) const;
  gossip::Nodes members_heard() const;
  /// Returns the name and address of `node`. Both are empty if the node is unknown.
  KnownNode find(NodeId node) const;
  /// The member that has taken over the address of `node`; 0 if there is none.
  NodeId successor_of(NodeId node) const;
  bool is_heard_at(const std::string& endpoint) const;

 private:
  ClusterId cluster_;
  std::map<NodeId, Peer> peers_;
  std::vector<KnownNode> members_;
  std::set<NodeId> connected_;
  std::map<NodeId, std::uint64_t> connected_us_;
  const Environment& environment_;
  Ready& ready_;
};

}  // namespace skald::cluster
