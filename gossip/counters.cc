#include "gossip/counters.h"

#include "gossip/guards.h"
#include "kv/timing.h"

namespace skald::gossip {

bool StoredCounters::keep(Counters known, std::uint64_t now_us, bool has_lease,
                          const std::function<bool(const Counters&)>& write) {
  const bool serves = has_lease || !SKALD_GUARD(Guard::kCountsWhileServing);
  const bool counts = serves && now_us >= count_at_us_;
  if (counts) ++known.count;
  if (known == stored_ || now_us < retry_at_us_) return false;
  if (!write(known)) {
    retry_at_us_ = now_us + timing::kCountDirectoryUs;
    return false;
  }
  stored_ = std::move(known);
  if (counts) count_at_us_ = now_us + timing::kCountDirectoryUs;
  return counts;
}

}  // namespace skald::gossip
