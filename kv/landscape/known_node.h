// The record that a node keeps on disk about another node: either a member, or a node that an
// operator has removed.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "config/base/ids.h"

namespace skald::landscape {

/// The maximum number of removed nodes that a cluster remembers. Once it is reached, no further
/// node can be removed.
inline constexpr std::size_t kRemovedMax = 1000;

struct KnownNode {
  NodeId node;
  std::string endpoint;  ///< the address at which the node was dialled; empty: unknown
  std::string name;      ///< for log lines

  bool operator==(const KnownNode&) const = default;
};

}  // namespace skald::landscape
