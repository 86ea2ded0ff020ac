// The state of each node, from its gossip, its stores' announcements and the operators' commands.
//
// A part of Cluster (cluster.h). It only reads the other parts, which must outlive it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "balancers/cluster/controls.h"
#include "balancers/cluster/landscapes.h"
#include "balancers/cluster/peers.h"

namespace skald::cluster {

/// The gossip key under which a node says whether it is configured to hold replicas of `store`
/// ("yes" or "no").
inline std::string holds_key(StoreKind store) { return std::string("holds.") + store_name(store); }

/// Under this gossip key, a node publishes "yes" once it is a voter in all ranges that need it as
/// one, and "no" before that.
inline constexpr std::string_view kSeatedKey = "seated";
/// The gossip key under which a node says whether it is about to stop.
inline constexpr std::string_view kStopsKey = "stops";
/// The node's `node.zone`.
inline constexpr std::string_view kZoneKey = "zone";
/// "core" or "edge". It is a node's first entry, so nobody knows the node without its role.
inline constexpr std::string_view kRoleKey = "role";
/// "yes" while the node serves. A removed node says "no" once its clients and inboxes have left.
inline constexpr std::string_view kServesKey = "serves";
/// The node's NodeStates::unlinked().
inline constexpr std::string_view kUnlinkedKey = "unlinked";

/// "sound", "hangs" or "damaged".
inline constexpr std::string_view kDiskKey = "disk";

struct NodeStates {
  /// Returns the value that `node` has gossiped under `key`, or an empty string if there is none.
  std::string entry_of(NodeId node, std::string_view key) const;
  /// The value of `key` for each other node that is not dead. It is empty unless the node's present
  /// process has set it. Requires: `key` sorts after kRoleKey, as Registry::heard_digest() does.
  std::map<NodeId, std::string_view> live_entries(std::string_view key) const;
  bool starts(NodeId node) const { return entry_of(node, kSeatedKey) == "no"; }
  bool has_bad_disk(NodeId node) const {
    const std::string disk = entry_of(node, kDiskKey);
    return !disk.empty() && disk != "sound";
  }
  bool is_heard(NodeId node) const { return node == self || peers.is_heard(node); }
  /// A voter is never an edge node, so that no edit of one file costs a range its copy.
  bool is_edge(NodeId node) const;
  /// The voters that are alive, but have no direct link to this node.
  gossip::Nodes unlinked() const;

  /// Lists the store of every member node, and any other store that has a replica.
  std::vector<balancers::StoreInfo> stores(StoreKind of) const;
  /// Makes each silent node of stores() count as dead. Gossip takes seconds to declare it
  /// dead, and answers to operators must not count on that node meanwhile.
  std::vector<balancers::StoreInfo> as_heard(std::vector<balancers::StoreInfo> all) const;
  /// True if some other node can take the clients of `node`.
  bool has_refuge_from(NodeId node) const;
  /// The nodes that count towards quorums, besides `without`: see Cluster::margin().
  gossip::Nodes able(NodeId without) const;

  const NodeId self;
  const std::uint64_t started_us;
  const Environment& environment;
  const gossip::Gossip& gossip;
  const Peers& peers;
  const Landscapes& landscapes;
  const Controls& controls;
  const balancers::Removals& removals;
};

}  // namespace skald::cluster
