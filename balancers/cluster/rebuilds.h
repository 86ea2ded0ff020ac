// Decides when a damaged or outdated node may empty its directory, and come back under a new id
// (docs/internals/damage.md).
//
// The node orders a scrub. Once that has shown that the cluster can do without it, the leader of
// the dist range commits the *permit*, which names both ids. There is one permit at a time. Other
// nodes gossip it, because the damaged one may have no copy of the range.
//
// A part of Cluster (cluster.h).
#pragma once

#include <string>

#include "balancers/cluster/scrubs.h"

namespace skald::cluster {

class Rebuilds {
 public:
  struct Own {
    std::uint32_t per_day = 1;  ///< `node.rebuilds_per_day`
    std::uint64_t last_ms = 0;  ///< of this node's last rebuild, in node time; 0: none
  };

  /// The referenced objects must outlive this one.
  Rebuilds(Own own, const NodeStates& states, Scrubs& scrubs, Ready& ready)
      : own_(own), states_(states), scrubs_(scrubs), ready_(ready) {}

  /// Call it between Scrubs::hear() and tell().
  void tick();
  /// This node's new id, once it may rebuild.
  NodeId successor() const { return is_permitted_ ? successor_ : NodeId{}; }
  /// Why this damaged node does not rebuild yet, in words for operators; empty if it is sound.
  const std::string& obstacle() const { return obstacle_; }

 private:
  struct Permit {
    NodeId from{};
    NodeId to{};
  };

  Permit permit() const;
  bool has_ended(const Permit& permit) const;
  void grant();
  std::string ask();
  std::string own_obstacle() const;
  std::string why_not_aside() const;
  std::string why_needed(NodeId node, std::uint64_t scrub_ms) const;
  std::string why_needed(NodeId node, std::uint64_t scrub_ms, StoreKind store,
                         const range::Descriptor& range) const;

  const Own own_;
  const NodeStates& states_;
  Scrubs& scrubs_;
  Ready& ready_;
  NodeId successor_;
  std::string obstacle_;
  bool is_permitted_ = false;
  std::uint64_t asked_ms_ = 0;
  std::uint64_t scrubbing_us_ = 0;  // the last time at which that scrub was under way
  std::uint64_t fresh_us_ = timing::kFreshScrubUs;
  std::uint64_t write_us_ = 0;  // when the permit may be written again
};

}  // namespace skald::cluster
