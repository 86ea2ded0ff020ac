#include "gossip/counters.h"

#include "gossip/guards.h"
#include "kv/timing.h"

namespace skald::gossip {

bool StoredCounters::keep(Counters known, Standing standing, std::uint64_t now_us, bool has_lease,
                          const std::function<bool(const Counters&)>& write) {
  const bool has_changed = std::exchange(standing_, standing) != standing;
  if (known.standing != Standing::current) known = stored_;
  known.standing = standing;
  const bool serves = has_lease || !SKALD_GUARD(Guard::kCountsWhileServing);
  const bool counts = serves && standing == Standing::current && now_us >= count_at_us_;
  if (counts) ++known.count;
  if (known == stored_ || now_us < retry_at_us_) return has_changed;
  if (!write(known)) {
    retry_at_us_ = now_us + timing::kCountDirectoryUs;
    return has_changed;
  }
  stored_ = std::move(known);
  if (counts) count_at_us_ = now_us + timing::kCountDirectoryUs;
  return counts || has_changed;
}

}  // namespace skald::gossip
