// A node as others remember it in their data directories: the members that they have met, and the
// nodes that an operator has removed for good.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "config/base/ids.h"

namespace skald::landscape {

/// Further nodes cannot be removed.
inline constexpr std::size_t kRemovedMax = 1000;

struct KnownNode {
  NodeId node;
  std::string endpoint;  ///< where it was called; empty: not known
  std::string name;      ///< for log lines

  bool operator==(const KnownNode&) const = default;
};

}  // namespace skald::landscape
