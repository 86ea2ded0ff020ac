// A stream makes room only at its own max_bytes. If its tenant's TotalQueueBytes comes first, the
// stream holds all of that until its messages are old, and the tenant's queues get nothing.
#pragma once

#include <cstdint>
#include <string>

#include "config/base/units.h"

namespace skald::stream {

/// Says why streams whose max_bytes add up to `sum` do not fit into the total; empty if they do.
/// A total of 0 is no limit. A tenth must stay free for the messages that make a stream roll over.
inline std::string excess_over_total(std::uint64_t sum, std::uint64_t total) {
  if (total == 0 || sum <= total - total / 10) return {};
  return "the max_bytes of the tenant's streams add up to " + size_text(sum) +
         ", but its TotalQueueBytes of " + size_text(total) + " allows them only " +
         std::to_string(total - total / 10) + " bytes";
}

}  // namespace skald::stream
