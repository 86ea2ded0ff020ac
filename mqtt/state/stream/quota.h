// The arithmetic of max_bytes.
//
// A stream makes room only at its own max_bytes. If its tenant's TotalQueueBytes comes first, the
// stream holds all of that until its messages are old, and the tenant's queues get nothing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "config/base/units.h"

namespace skald::stream {

/// The size to which the largest partitions must shrink, so that all together have `max_bytes`. If
/// they have no more than that, none exceeds it.
inline std::uint64_t ceiling_of(std::vector<std::uint64_t> sizes, std::uint64_t max_bytes) {
  std::ranges::sort(sizes);
  std::size_t left = sizes.size();
  for (const std::uint64_t size : sizes) {
    if (size > max_bytes / left) return max_bytes / left;
    max_bytes -= size;
    --left;
  }
  return UINT64_MAX;
}

/// Says why streams whose max_bytes add up to `sum` do not fit into the total; empty if they do.
/// A total of 0 is no limit. A tenth must stay free for the messages that make a stream roll over.
inline std::string excess_over_total(std::uint64_t sum, std::uint64_t total) {
  if (total == 0 || sum <= total - total / 10) return {};
  return "the max_bytes of the tenant's streams add up to " + size_text(sum) +
         ", but its TotalQueueBytes of " + size_text(total) + " allows them only " +
         std::to_string(total - total / 10) + " bytes";
}

}  // namespace skald::stream
