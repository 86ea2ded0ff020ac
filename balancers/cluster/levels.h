// Decides whether a cluster's data format version (level) may be raised (docs/guides/upgrades.md).
// A pure function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/result.h"

namespace skald::cluster {

struct NodeLevel {
  std::string name;
  /// The highest level that the node's release supports, or 0 if that is unknown.
  std::uint32_t supported = 0;
};

struct LevelVerdict {
  bool raises = false;  ///< if true, the caller must call stores::RangeLevels::raise()
  std::string answer;   ///< the text for the operator, if `raises` is false
};

/// Decides on an operator's request to raise the data format version (level) from `present` to
/// `wanted`; 0 only asks for the current state. `nodes` are all members of the cluster. An Error
/// names the nodes that prevent the change.
Result<LevelVerdict> judge_level(std::uint64_t wanted, std::uint32_t present,
                                 const std::vector<NodeLevel>& nodes);

}  // namespace skald::cluster
