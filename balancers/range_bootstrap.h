// Whether this node founds a cluster, joins one, or waits (design.md section 6, "Founding").
//
// A pure function of the nodes' introductions, asked again with every tick. At most one of the
// nodes that know each other founds: the one with `bootstrap`, otherwise the first seed of a list
// on which all seeds agree.
//
// A node that founded alone and keeps nothing for clients (`yields`) counts as blank. When it is
// the one to found, it goes on with the cluster that it has.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "kv/landscape/introduction.h"

namespace skald::balancers {

using landscape::Introduction;

struct BootstrapView {
  struct Peer {
    Introduction says;
    std::uint64_t heard_us = 0;
  };

  Introduction self;
  bool clustered = true;    ///< there is a [cluster] section
  bool has_domain = false;  ///< it has cluster.domain_name
  std::uint64_t started_us = 0;
  std::uint64_t now_us = 0;
  std::vector<Peer> peers;  ///< the last introduction of each
};

struct BootstrapPlan {
  enum class Action : std::uint8_t {
    kWait,    ///< `waits_for` says for what
    kFound,   ///< a new cluster, or its own goes on if it has one
    kJoin,    ///< `cluster`
    kStay,    ///< it is settled
    kGiveUp,  ///< it would wait for ever; `waits_for` names the keys to change
  };

  Action action = Action::kWait;
  ClusterId cluster;
  std::string waits_for;
  /// Conflicts between this node and others, for the log of both.
  std::vector<std::string> conflicts;
};

BootstrapPlan range_bootstrap(const BootstrapView& view);

}  // namespace skald::balancers
