#include "kv/host/hand_over.h"

#include "kv/host/guards.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::host {

HandOver::HandOver(const range::StoreHost* host, std::uint64_t now_ms)
    : until_ms_(now_ms + timing::kHandOverMs) {
  if (host == nullptr) return;
  for (const auto& [id, range] : host->ranges()) {
    if (range->leads() && range->raft().config().voters.size() > 1) left_.insert(id);
  }
}

bool HandOver::step(range::StoreHost* host, const Environment& environment, std::uint64_t now_ms) {
  if (host == nullptr) return true;
  const auto round_trip_us = [&environment](range::StoreId to) {
    return environment.link(node_of(to)).round_trip_us;
  };
  std::erase_if(left_, [&](RangeId id) {
    const range::Range* range = host->find(id);
    if (range == nullptr || (!range->leads() && range->raft().leader())) return true;
    if (const auto next = range->successor(round_trip_us);
        next && SKALD_GUARD(Guard::kHandOverAsks)) {
      host->manage(id, {0, range->epoch(), range::TransferTo{*next}});
    }
    return !SKALD_GUARD(Guard::kHandOverWaits);
  });
  return left_.empty() || (now_ms >= until_ms_ && SKALD_GUARD(Guard::kHandOverEnds));
}

}  // namespace skald::host
