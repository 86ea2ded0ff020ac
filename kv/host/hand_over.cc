#include "kv/host/hand_over.h"

#include <algorithm>
#include <tuple>

#include "kv/host/guards.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::host {

void yield_leaderships(range::StoreHost& host, landscape::Condition own,
                       const landscape::Landscape* others) {
  for (const auto& [id, range] : host.ranges()) {
    if (SKALD_GUARD(Guard::kDamagedCampaignsLast)) range->campaign_last();
    if (!range->leads() || !range->initialised() || others == nullptr) continue;
    const raft::Raft& raft = range->raft();
    // Among equals, take the voter that lacks the fewest entries: this log may be unreadable.
    std::tuple best(own, raft::Index{0}, range::StoreId{});
    for (const auto& [replica, progress] : raft.progress()) {
      const range::StoreId store = range->store_of(replica).value_or(host.store());
      const landscape::StoreView* const seen = others->store(store);
      if (store != host.store() && seen != nullptr && raft.config().is_voter(replica) &&
          progress.recently_active && progress.flow == raft::Progress::Flow::kReplicate)
        best = std::min(best, {seen->last.condition, raft.last_index() - progress.match, store});
    }
    const auto next = std::get<range::StoreId>(best);
    if (next && !raft.transferee() && SKALD_GUARD(Guard::kDamagedYields))
      host.manage(id, {0, range->epoch(), range::TransferTo{next}});
  }
}

HandOver::HandOver(const range::StoreHost* host, std::uint64_t now_ms)
    : until_ms_(now_ms + timing::kHandOverMs) {
  if (host == nullptr) return;
  for (const auto& [id, range] : host->ranges()) {
    if (range->leads() && range->raft().config().voters.size() > 1) left_.insert(id);
  }
}

static std::uint64_t stay_ms(const range::Range& range, const landscape::Landscape* others) {
  const auto has_none = [&](const auto& one) {
    return range.descriptor().on(one.first) == nullptr;
  };
  return others != nullptr && std::ranges::any_of(others->stores(), has_none)
             ? timing::kStayForGossipMs
             : timing::kStayMs;
}

bool HandOver::step(range::StoreHost* host, const landscape::Landscape* others,
                    const Environment& environment, std::uint64_t now_ms) {
  if (host == nullptr) return true;
  const auto round_trip_us = [&environment](range::StoreId to) {
    return environment.link(node_of(to)).round_trip_us;
  };
  std::erase_if(left_, [&](RangeId id) {
    const range::Range* range = host->find(id);
    if (range == nullptr) return true;
    if (!range->leads() && range->raft().leader()) {
      stays_until_ms_ = std::max(stays_until_ms_, now_ms + stay_ms(*range, others));
      return true;
    }
    if (const auto next = range->successor(round_trip_us);
        next && SKALD_GUARD(Guard::kHandOverAsks)) {
      host->manage(id, {0, range->epoch(), range::TransferTo{*next}});
    }
    return !SKALD_GUARD(Guard::kHandOverWaits);
  });
  if (now_ms < stays_until_ms_) return false;
  return left_.empty() || (now_ms >= until_ms_ && SKALD_GUARD(Guard::kHandOverEnds));
}

}  // namespace skald::host
