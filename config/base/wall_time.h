// Converts node time to wall time (docs/internals/design.md, section 4). Stamps and deadlines are
// in node time; every time of day that leaves Skald is wall time.
#pragma once

#include <cstdint>

namespace skald {

struct WallTime {
  /// How far the wall clock is ahead of node time; negative if it is behind.
  std::int64_t ahead_ms = 0;

  /// Both times are in ms since 1970. 0 means "never" or "unknown", and no other time becomes 0.
  std::uint64_t of(std::uint64_t node_ms) const {
    const std::uint64_t wall_ms = node_ms + static_cast<std::uint64_t>(ahead_ms);
    return node_ms == 0 ? 0 : static_cast<std::int64_t>(wall_ms) > 0 ? wall_ms : 1;
  }
};

}  // namespace skald
